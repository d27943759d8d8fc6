import DriverContract
import Model

// Reads the small records that concern the whole cluster: accepted problems, where notifications go, moves from Docker
// Swarm, and the last backup.

extension ReplicatedStore {
    /// The problems that an administrator has accepted.
    package var acceptances: [Acceptance] { cluster?.acceptances ?? [] }

    /// The secret with the URL for messages; `nil`: none is set.
    package var messageReceiver: Secret? { receiver(named: NotifyContract.messageSecret) }
    package var heartbeatReceiver: Secret? { receiver(named: NotifyContract.heartbeatSecret) }

    private func receiver(named name: String) -> Secret? {
        secret(named: name).flatMap { $0.isOfNotifications ? $0 : nil }
    }

    /// The moves of stacks from or to Docker Swarm that have begun and not ended, the longest silent first. A stack is
    /// in at most one of them.
    package var swarmMoves: [MoveRecord] { cluster?.moves ?? [] }

    /// The moves as they would be without these stacks. A move that has no other stack is left out.
    package func swarmMoves(without stacks: [String]) -> [MoveRecord] {
        let gone = Set(stacks)
        return swarmMoves.compactMap { move in
            var move = move
            move.stacks.removeAll(where: gone.contains)
            return move.stacks.isEmpty ? nil : move
        }
    }

    package var recoveryKey: RecoveryKey? { cluster?.lock?.recoveryKey }

    /// Whether the cluster's level knows recovery keys, and records where backups are stored.
    package var knowsRecoveryKeys: Bool { !earlier.lacksRecoveryKey }

    /// The reports of the present managers about their automatic backups.
    package var automaticBackups: [AutomaticBackup] {
        (cluster?.backups?.automatic ?? []).filter { node(of: $0.member) != nil }
    }

    /// Whether the last stored backup lacks the keys that the cluster's workers connect with.
    package var isLastBackupOutdated: Bool {
        isLastBackup(before: keyState?.turned) && indexes.nodes.workerRows > 0
    }

    /// Whether a backup was stored, and the last one was taken before this entry.
    package func isLastBackup(before entry: Index?) -> Bool {
        cluster?.backups.map { $0.stored != .zero && $0.storedIndex < entry ?? .zero } == true
    }
}
