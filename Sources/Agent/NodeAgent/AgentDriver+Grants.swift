import Meanings
import Model
import Platform
import Worker

// MARK: - Granted folders

extension AgentDriver: GrantHolderEvents {
    /// A claim outlives a client that has gone, so its wait is bounded.
    private static let longestWaitMilliseconds: UInt64 = 60_000

    package func noteGrants(_ event: GrantEvent) { stepAgent(.grants(event)) }

    package func foldersDemanded(_ positions: [GrantPosition], hasPlugin: Bool) {
        noteGrants(.demanded(positions, hasPlugin: hasPlugin))
    }

    package func consumersChanged(_ consumers: [Consumer], of task: TaskID) { noteGrants(.consumers(task, consumers)) }
    package func consumerFailed(in task: TaskID, reason: String) { noteGrants(.consumerFailed(task, reason)) }
    package func refusal(of position: GrantPosition) -> Failure? { agent.refusal(of: position) }

    package var delayOfFolders: Failure {
        guard isActive else {
            return Failure(
                .unavailable, "node \(nodeName) has no values for this grant", why: "no manager answers",
                try: "conclave status on a manager")
        }
        return Failure(
            .unavailable, "node \(nodeName) has no values for this grant yet",
            why: "the managers are busy", try: "conclave status on a manager")
    }

    /// Answers the volume plugin or a gate unit with the folder's path, which is empty for a release.
    package func claimFolder(_ claim: ClaimFolder, done: @escaping (Result<String, Failure>) -> Void) {
        let position = GrantPosition(grant: claim.grant, volume: claim.volume)
        do { try position.checkNames() } catch { return done(.failure(error)) }
        guard let grants else { return done(.failure(Failure(.unimplemented, "this node can't hold granted folders"))) }
        guard !claim.release else {
            grants.reviewConsumers(of: position)
            return done(.success(""))
        }
        let wait = Duration.milliseconds(min(claim.waitMilliseconds, Self.longestWaitMilliseconds))
        grants.claimFolder(position, wait: wait, done: done)
    }

    func placeIfGranted(_ task: StoredTask?) {
        if let task, let position = task.grantPosition { grants?.placeTask(task.id, at: position) }
    }
}
