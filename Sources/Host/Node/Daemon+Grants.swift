import Meanings
import Model
import NodeAgent
import Wire

// MARK: - Granted folders

extension Daemon {
    func claimFolder(_ claim: ClaimFolder, _ done: @escaping (Result<Reply, Failure>) -> Void) {
        guard !isRemoved, let agent = node?.agent else {
            return done(claim.release ? .success(Reply()) : .failure(lackOfAgent))
        }
        agent.claimFolder(claim) { result in
            done(result.map { path in Reply { $0.result = .folder(ClaimedFolder { $0.path = path }) } })
        }
    }

    /// A gate unit waits for as long as the failure is `unavailable`.
    private var lackOfAgent: Failure {
        switch phase {
        case .inside: .nodeRemoved
        case .locked: Failure(.unavailable, "this manager is locked", try: "conclave swarm unlock")
        case .entering: Failure(.unavailable, "this node is still joining its swarm")
        case .leaving: Failure(.unavailable, "this node's daemon is stopping, or leaving its swarm")
        case .outside:
            Failure(.denied, "this node is not part of a swarm", try: "conclave swarm init, or conclave swarm join")
        }
    }
}
