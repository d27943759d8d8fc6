import Applying
import Audit
import Bytes
import ClientAPI
import Dispatching
import Identity
import KeyManagement
import ManagerState
import Meanings
import Model
import Planning
import Platform
import Raft
import RaftLog
import Reporting
import Sealing
import Storage
import Store
import Transport
import Wire

extension Manager {
    private var memberStatuses: [MemberStatus] {
        let consensus = member.consensus
        return consensus.members.map { one in
            var shown = MemberStatus()
            let row = store.node(of: one.id)
            shown.member = one.id
            shown.nodeID = row?.id ?? .none
            shown.name = row.map(store.shownName) ?? ""
            shown.address = row?.address ?? ""
            shown.voter = one.isVoter
            shown.leader = one.id == consensus.leader
            shown.reachable = one.id == consensus.id || one.silence < consensus.settings.electionTicks
            shown.match = one.match
            shown.full = isFull(one)
            shown.recovering = one.isRecovering
            if one.id == consensus.id {
                shown.purged = keys.holder.keyring.purged
                shown.hasKeys = keys.holder.keyring.lock == store.cluster?.lock
            } else if let leadership {
                shown.purged = leadership.purged[shown.nodeID] ?? .zero
                shown.hasKeys = leadership.hasKeys(shown.nodeID)
            }
            return shown
        }
    }

    /// The cluster's status, as its leader sees it.
    package var clusterStatus: ClusterStatus {
        var status = ClusterStatus { $0.members = memberStatuses }
        status.notificationTest = store.cluster?.notifications?.test
        leadership?.watch.images.describeChecks(in: &status)
        status.nodes = UInt64(store.nodes.count)
        status.nodesReady = store.countNodes(where: \.isReady)
        status.services = UInt64(store.serviceCount)
        status.secrets = UInt64(store.secrets.count)
        let folders = store.grantIDs.flatMap { store.taskIDs(of: $0) }.count {
            observedStatus(of: $0)?.state == .running
        }
        status.tasksRunning = UInt64((leadership?.dispatcher.runningCount ?? 0) - folders)
        status.keys = KeyStatus(store)
        status.expiring = UInt64(store.expiringSources(at: wallClock).count)
        status.acceptances = store.acceptances.filter {
            $0.object.map({ AcceptanceRules.wasRemoved($0, store) }) == false
        }
        let finder = problemFinder(beside: status)
        status.authority = finder.shownAuthority
        status.addProblems(problems(of: finder), acceptances: status.acceptances)
        return status
    }

    /// All problems that the leader knows, without the limit of a status.
    var leadersProblems: [Problem] {
        let found = problems(of: problemFinder(beside: ClusterStatus { $0.members = memberStatuses })) + ownProblems
        return found.map { $0.marked(by: store.acceptances) }
    }

    private func problems(of finder: ProblemFinder) -> [Problem] {
        let found = finder.problems
        return leadership?.watch.lossBlame.attribute(found) ?? found
    }

    private var ownProblems: [Problem] {
        let node = ProblemObject.node(identity.name, identity.nodeID)
        let delay = purge.delay(at: now).map {
            Problem(.purgeDelayed, node, Fault(text: $0), try: "make room in its state directory")
        }
        return environment.quarantine.problems(of: node, store) + [delay].compactMap(\.self)
    }

    private func problemFinder(beside status: ClusterStatus) -> ProblemFinder {
        var observed = Observations()
        observed.ofLinks = status.managerProblems
        if let leadership {
            observed.remembered = leadership.watch.problems
            observed.suspects = leadership.suspectServices()
            observed.tasks = leadership.dispatcher.observed
            observed.ledger = leadership.dispatcher.held
            observed.unknownValues = leadership.dispatcher.unknownValues
            observed.mayHaveTasksBehind = leadership.dispatcher.mayHaveTasksBehind(store)
            observed.begun = leadership.planningBegun ?? wallClock
            observed.ofLinks += leadership.renewals.problems.sorted { $0.key < $1.key }.compactMap { id, problem in
                store.node(id).map { problem.listed(for: $0, named: store.shownName($0)) }
            }
        }
        return ProblemFinder(store, observed, at: wallClock)
    }

    /// The managers as this one knows them while there is no leader, and what each one needs.
    private var leaderlessMembers: [MemberStatus] {
        (identity.managers.isEmpty ? store.managerAddresses : identity.managers).map { known in
            var shown = MemberStatus {
                $0.nodeID = known.nodeID
                $0.name = known.shownName
                $0.address = known.address
            }
            shown.reachable = isReachable(known.nodeID)
            shown.member = store.node(known.nodeID)?.member ?? .none
            shown.voter = shown.member == .none || members.isVoter(shown.member)
            if known.nodeID == identity.nodeID {
                shown.address = identity.address
                shown.member = identity.member
            }
            shown.address = claimedAddress(of: known.nodeID) ?? shown.address
            guard !shown.reachable else { return shown }
            guard !links.outdatedManagers.contains(known.nodeID) else {
                let refusal = Failure.outdatedManagers([known.shownName])
                shown.need = "\(refusal.message); try: \(refusal.advice)"
                return shown
            }
            shown.need =
                unlocking.isLocked(known.nodeID, at: now)
                ? "it is locked: run conclave swarm unlock on it"
                : (links.dialFailures[known.nodeID].map { "\($0); " } ?? "")
                    + "start it, or if it has moved: conclaved --peer \(known.shownName)=ADDRESS here"
            return shown
        }
    }

    /// Adds this manager's own fields to a cluster's status.
    package func addingOwnStatus(to status: ClusterStatus) -> ClusterStatus {
        var status = status
        let consensus = member.consensus
        status.nodeID = identity.nodeID
        status.clusterID = identity.clusterID
        status.name = identity.name
        status.role = .manager
        status.term = consensus.term
        status.commit = consensus.commit
        status.applied = consensus.applied
        status.last = consensus.last
        status.snapshot = member.persistence.named?.index ?? .zero
        status.leader = consensus.leader
        status.certificateEnd = Timestamp(seconds: identity.certificateBody.notAfter)
        if status.members.isEmpty, consensus.leader == .none { status.members = leaderlessMembers }
        // Filled in here and not by the leader, which may run the version before.
        for (index, member) in status.members.enumerated() {
            status.members[index].lock = store.node(member.nodeID)?.description?.lock
            status.members[index].level = offeredLevel(of: member.nodeID) ?? 0
            status.members[index].version = store.node(member.nodeID)?.description?.version ?? ""
        }
        status.address = identity.address
        status.version = version
        status.logBytes = member.logBytes
        status.recoveringThrough = consensus.doubt?.index ?? .zero
        status.full = member.persistence.isFull
        status.memoryLocked = SecretArena.shared.isLocked
        status.insecureRegistries = insecureRegistries

        status.backups = store.cluster?.backups
        status.backups?.automatic = store.automaticBackups
        status.recoveryKey = store.recoveryKey

        status.level = store.cluster == nil ? 0 : store.level
        status.audit = store.auditHead
        status.settings = store.cluster?.spec
        status.meta = store.cluster?.meta
        let expiring = consensus.leader == .none ? ProblemFinder(store, at: wallClock).expiryProblems : []
        status.addProblems(ownProblems + expiring, acceptances: store.acceptances)
        return status
    }

    /// What this manager's cores have counted.
    package var counts: NodeCounts {
        var counts = eventLogger.counts
        counts.hearsLeader = isLed
        counts.joinsRefused += links.strangeTokens
        let (all, unserved) = requests.counts
        counts.requests = all
        counts.requestsUnserved = unserved
        counts.logWrites = member.writes.count
        counts.logWriteMilliseconds = member.writes.time.milliseconds
        return counts
    }
}
