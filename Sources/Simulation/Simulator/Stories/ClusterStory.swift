import Bytes
import Meanings
import Model
import Node
import Store
import Wire

/// What all kinds of story share: a cluster of real daemons, and an operator who sends requests to one manager.
package class ClusterStory {
    package typealias Failure = ClusterSimulation.Failure

    package let cluster: ClusterSimulation
    var backup: StoryBackup?
    /// Ends the trouble that the latest event has begun.
    var endTrouble: (() throws(Failure) -> Void)?
    /// Called before the operator removes a node from the cluster.
    var nodeRemoved: (SimulatedNode) -> Void = { _ in }

    var world: SimulatedWorld { cluster.world }
    var desk: SimulatedNode { cluster.managers[0] }
    /// The nodes that run tasks.
    var hosts: [SimulatedNode] { Array(cluster.nodes.dropFirst()) }

    init(_ cluster: ClusterSimulation) { self.cluster = cluster }

    // MARK: - Requests

    /// Sends a request until a leader answers it.
    @discardableResult
    func ask(_ operation: Operation, at node: SimulatedNode? = nil) throws(Failure) -> SimulatedClient.Answer {
        for _ in 0..<30 {
            var answer: SimulatedClient.Answer?
            cluster.sendRequest(operation, to: node ?? desk) { answer = $0 }
            try cluster.advance(for: 30, until: { answer != nil }, else: { "a request is not answered" })
            if case .failure(let error)? = answer, [.unavailable, .notLeader].contains(error.code) {
                try cluster.advanceSeconds(1)
            } else if let answer {
                return answer
            }
        }
        throw cluster.failure("no leader answers")
    }

    @discardableResult
    func require(_ operation: Operation, at node: SimulatedNode? = nil) throws(Failure) -> Reply {
        switch try ask(operation, at: node) {
        case .success(let reply): return reply
        case .failure(let error): throw cluster.failure("a request is refused: \(error.message) \(error.why)")
        }
    }

    func problems() throws(Failure) -> [Problem] {
        guard case .status(let status)? = try require(.getStatus(GetStatus())).result else { return [] }
        return status.problems.filter { !$0.asksForBackups }
    }

    func newValue() -> SecretBox { SecretBox(text: "value-\(world.now)") }

    func setAvailability(_ availability: Availability, of node: SimulatedNode) throws(Failure) {
        var change = ChangeNode()
        change.reference = node.host.name
        change.availability = availability
        try ask(.changeNode(change))
    }
}

extension Problem {
    /// All that an operator reads of it.
    var words: String { "\(code): \(fault?.text ?? ""); \(advice)" }

    /// The arguments of each `conclave` command in those words. A command ends at a punctuation mark.
    var commands: [[String]] {
        words.split { ",;:".contains($0) }.compactMap { clause in
            let parts = clause.split(separator: " ").map(String.init)
            return parts.firstIndex(of: "conclave").map { Array(parts[($0 + 1)...]) }
        }
    }
}
