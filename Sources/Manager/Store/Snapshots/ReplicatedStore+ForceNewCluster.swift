import Bytes
import Model
import Wire

// MARK: - Recreating a cluster

extension ReplicatedStore {
    /// A recreated cluster's log resumes at a multiple of this, beyond any index that the old cluster can have reached,
    /// so that no revision ever means two things.
    private static let indexes: UInt64 = 1_000_000_000

    /// Whether the cluster has just been recreated: its workers may still look for managers that are gone.
    package var wasJustForced: Bool { wasRecreated && index.rawValue % Self.indexes < 16 }

    var wasRecreated: Bool { index.rawValue >= Self.indexes }

    /// A recreated cluster takes its member IDs from a new block of this size, which the old cluster does not use.
    private static let members: UInt64 = 1_000

    /// A member ID for the first manager of a cluster that is recreated from this store. It is random, since another
    /// cluster may have been recreated from the same store.
    package func drawFounder(from generator: inout some RandomNumberGenerator) -> MemberID {
        let last = cluster?.lastMember.rawValue ?? 0
        return MemberID((last / Self.members + .random(in: 1...100_000, using: &generator)) * Self.members + 1)
    }

    /// Whether the cluster was not recreated between the two member IDs.
    package static func areOfSameBootstrap(_ one: MemberID, _ other: MemberID) -> Bool {
        one.rawValue / members == other.rawValue / members
    }

    /// The epoch of the certificates that are issued after recreation.
    package var nextCertificateEpoch: UInt32 { (cluster?.certificateEpoch ?? 0) + 1 }

    /// The index at which a cluster that is recreated from this store begins.
    package var nextBootstrapIndex: Index { Index((index.rawValue / Self.indexes + 1) * Self.indexes) }

    /// Whether the store has a cluster and its counters have room to grow: a store from outside may hold any numbers.
    package var canForceNewCluster: Bool {
        guard let cluster else { return false }
        let spec = cluster.spec ?? ClusterSpec()
        return max(index.rawValue, term.rawValue, cluster.lastMember.rawValue) < 1 << 60
            && cluster.certificateEpoch < 1 << 30 && requests.forgotten <= index
            && cluster.keyState?.lastEpoch ?? 0 < 1 << 31
            && max(spec.certificateSeconds, spec.leaseMilliseconds) < 1 << 32
    }

    /// Makes the store the beginning of another log, whose only voter is `manager`: `proto/README.md`, "Backup".
    ///
    /// Other managers are removed with their tasks, as by `RemoveNode`; workers, tokens, services and secrets stay. A
    /// manager that already has a row keeps its spec.
    ///
    /// Bug: `canForceNewCluster` does not hold.
    ///
    /// - Parameter backup: the backup that the store was read from, whose own record names the backup before it.
    package mutating func forceNewCluster(with manager: Node, from backup: BackupHead? = nil, at time: Timestamp) {
        let founder = manager.member
        let epoch = nextCertificateEpoch
        let last = cluster?.lastMember ?? .none
        let isNew = founder > last && !Self.areOfSameBootstrap(founder, last)
        precondition(canForceNewCluster && isNew, "S4: member \(founder) begins a cluster")
        term = Term(term.rawValue + 1)
        index = nextBootstrapIndex
        // The removals below are not departures: tokens and keys stay, so that the workers can reconnect.
        guard var cluster else { return }
        awaitAllNodes()
        if let backup { cluster.restore = restoreRecord(of: backup, at: time) }
        // No row counts as a member while the old managers are removed, whatever member ID it claims.
        configuration = Configuration()
        let at = ApplyContext(index: index, time: time, actor: nil, sealed: Bytes())
        for node in allNodes where node.id != manager.id && node.member != .none {
            let command = RemoveNode {
                $0.id = node.id
                $0.force = true
            }
            do throws(Failure) { _ = try removeNode(command, at) } catch {
                preconditionFailure("S4: node \(node.id) can't be removed: \(error.message)")
            }
        }
        configuration = Configuration(voters: [founder])
        for var node in allNodes where node.id != manager.id {
            node.restored = true
            if node.status?.state == .ready { node.status = .unheard(since: time) }
            putSilently(node)
        }
        suspendUsers()
        doubtHomes()
        cluster.absentNodes = (self.cluster?.absentNodes ?? []).filter { $0.name.folded != manager.name.folded }
        cluster.recreated = time
        cluster.lastMember = founder
        cluster.managersRevision = index
        cluster.certificateEpoch = epoch
        cluster.issuingKeys = []
        if let backup {
            var record = cluster.backups ?? BackupRecord()
            record.stored = backup.taken
            record.storedIndex = backup.index
            cluster.backups = record
            cluster.acceptances.removeAll { $0.code == ProblemCode.credentialRevived.rawValue }
            rotationRules.warnOfRestoredCredentials()
        }
        // The old cluster may have gone on to stage keys, which this manager may hold.
        cluster.keyState?.lastEpoch += 1 << 16
        put(cluster, at)
        var row = manager
        row.awaitReport(after: index)
        if let old = nodes[manager.id] {
            row.spec = old.spec
            row.spec?.role = .manager
            row.description = old.description
            row.accepted = old.accepted
            row.meta = old.meta
            // Without a status the node would lose its tasks of global services before its agent has registered.
            if old.status?.mayHoldLease == true { row.status = .unheard(since: time) }
            row.networkNumber = old.networkNumber
        }
        if row.networkNumber == 0, level >= FeatureLevel.networks { row.networkNumber = freeNetworkNumber(for: row.id) }
        put(row, at, spec: true)
        appendToAudit([AuditRecord("cluster.recreate", at, detail: "on \(manager.name)")])
        var hash = RollingHash(stateHash)
        hash.fold(index.rawValue)
        stateHash = hash.value
        changes = []
        watched = ChangeRing(from: index)
    }
}
