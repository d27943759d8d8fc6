import Meanings
import Model
import Store

/// Finds everything that is wrong with a cluster, for `conclave status` and for notifications.
///
/// An operator should not have to inspect every object to learn that something needs attention. So each fault becomes a
/// `Problem`, with a code, an object, a sentence and advice. Each extension of this type finds the problems of one
/// subject.
///
/// Problems are not stored. The finder derives them anew from the store and from the leader's `Observations`, such as
/// the latest reports of tasks, so a problem ends as soon as its cause does. The finder remembers nothing between two
/// calls. A problem that needs a history, such as repeated crashes, is found by a type in `Memory/`, and comes with the
/// observations.
package struct ProblemFinder {
    let store: ReplicatedStore
    let observed: Observations
    let time: Timestamp
    /// The services for which a node reports an unnamed volume.
    private(set) var volumeKeepers: Set<ServiceID> = []
    /// The nodes on which a container of Docker Swarm writes to a place.
    private(set) var nodesBesideSwarm: Set<NodeID> = []

    package init(_ store: ReplicatedStore, _ observed: Observations = Observations(), at time: Timestamp) {
        self.store = store
        self.observed = observed
        self.time = time
        for (id, node) in store.nodes {
            guard let places = node.description?.places else { continue }
            volumeKeepers.formUnion(places.kept.map(\.serviceID))
            if places.rows.contains(where: \.isWriterOfSwarm) { nodesBesideSwarm.insert(id) }
        }
    }

    /// All present problems. One cause should give one problem, so the list omits what a stopped stack explains, and
    /// looks for stalled changes last, when it knows which of them have an explanation already.
    package var problems: [Problem] {
        let parts = [
            observed.ofLinks.map(dated), nodeProblems, networkProblems, workloadProblems, observed.remembered,
            valueProblems,
            rotationProblems, loginProblems, accessProblems, authorityProblems, lockProblems, backupProblems,
            issuerProblems, restoreProblems, moveProblems, clusterProblems,
        ]
        var found = parts.joined().filter { !awaitsStart($0) }
        // A service that is down, or whose update is paused, has a problem that gives the same reason.
        let named = Set(
            found.filter { [.serviceBelowReplicas, .updatePaused].contains($0.knownCode) }.map(\.object?.id))
        found.removeAll { $0.knownCode == .serviceCannotRestart && named.contains($0.object?.id) }
        return found + stalledChanges(beside: found)
    }

    /// Gives the problem of an unreachable manager its start: the time when the store recorded that its node went down.
    private func dated(_ problem: Problem) -> Problem {
        guard problem.knownCode == .managerUnreachable, let id = NodeID(problem.object?.id ?? ""),
            let status = store.node(id)?.status, status.state == .down
        else { return problem }
        var problem = problem
        problem.since = status.since
        return problem
    }

    /// An audit trail that is 99% full, and an unlock key that nobody has fetched yet.
    private var clusterProblems: [Problem] {
        var found: [Problem] = []
        if let audit = store.auditHead, audit.bytes > StoreLimits.auditBytes / 100 * 99 {
            found.append(
                Problem(
                    .auditFull, .cluster,
                    "the audit trail is full, so its oldest records are dropped before \(audit.days) days are over",
                    try: "export them with conclave audit"))
        }
        if let lock = store.cluster?.lock, lock.unseen || !lock.previousKey.isEmpty {
            let fault: Fault =
                lock.unseen
                ? "the managers are not locked until somebody has seen the key"
                : "there is a new unlock key that nobody has seen, so the old one still works"
            found.append(Problem(.unlockKeyUnseen, .cluster, fault, try: "conclave swarm unlock-key"))
        }
        return found
    }
}
