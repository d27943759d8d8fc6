import Model
import Wire

@testable import Planning
@testable import Queries
@testable import Store

extension World {
    /// Nodes whose proofs the test gives, of which only the first has run the service's tasks so far.
    init(provers: UInt64, piledWith spec: ServiceSpec) {
        self.init(engines: provers)
        for number in 1...provers { report(number, volumes: [], places: []) }
        for number in (1...provers).dropFirst() { set(number, .pause) }
        create(spec)
        settle()
        for number in (1...provers).dropFirst() { set(number, .active) }
    }

    static func container(
        _ tag: String = "1", replicas: UInt64 = 1, _ behaviour: Behaviour = .runs, update: UpdateConfig? = nil
    ) -> ServiceSpec {
        var spec = spec(replicas: replicas, behaviour, update: update ?? config(monitor: 500))
        spec.task?.container = ContainerSpec { $0.image = "app:\(tag)" }
        return spec
    }

    /// The proof that a node has been asked for beside a task, and has not given yet.
    private func openProof(beside task: StoredTask) -> SuccessorProof? {
        guard let status = observed[task.id], let proof = store.successorProofs.successorProof(for: task, status),
            !proof.needsAssignment || task.successorNode == proof.node.id, status.nextRevision < proof.question.revision
        else { return nil }
        return proof
    }

    /// Lets every node that is not among `scriptedProvers` pass its proofs.
    ///
    /// - Returns: whether there were any.
    mutating func passProofs() -> Bool {
        var hasPassed = false
        for task in store.allTasks {
            guard let proof = openProof(beside: task), isHeard(proof.node.id), !scriptedProvers.contains(proof.node.id)
            else { continue }
            observed[task.id]?.nextRevision = proof.question.revision
            changedTasks.insert(task.id)
            hasPassed = true
        }
        return hasPassed
    }

    /// Lets the nodes answer their questions about successors while time passes.
    ///
    /// - Parameter error: gets the numbers of the node and the slot; empty: the proof passes.
    /// - Returns: the least number of tasks that ran meanwhile.
    @discardableResult
    mutating func prove(for steps: Int = 200, error: (UInt64, UInt64) -> String = { _, _ in "" }) -> Int {
        var least = running.count
        for _ in 0..<steps {
            for task in running {
                guard let proof = openProof(beside: task) else { continue }
                observed[task.id]?.nextRevision = proof.question.revision
                observed[task.id]?.nextError = error(proof.node.id.high, task.slot)
                changedTasks.insert(task.id)
            }
            step()
            least = min(least, running.count)
        }
        return least
    }

    /// Lets the cluster come to rest, and then sets the clock forward.
    mutating func skip(minutes: UInt64) {
        settle(20)
        setClock(now.adding(milliseconds: minutes * 60_000))
        settle(20)
    }

    /// The images of the running tasks, by slot.
    var images: [String] { running.sorted { $0.slot < $1.slot }.compactMap(\.spec?.container?.image) }
}
