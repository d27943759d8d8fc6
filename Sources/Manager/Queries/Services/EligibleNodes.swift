import Model
import SharedRules
import Store

/// The nodes that could take a new task of a service now, leaving aside their load and the location of its data.
///
/// Some questions must be answered before a task exists, such as which node should prove that it could start a
/// successor. A node is eligible if it takes tasks, can run this kind of task, meets the constraints, and has the
/// network shares that the task mounts.
struct EligibleNodes {
    private let spec: TaskSpec
    private let finder: VolumeFinder
    private let shares: [String]

    init(for service: Service, in store: ReplicatedStore) {
        spec = service.spec?.task ?? TaskSpec()
        finder = VolumeFinder(store, for: service)
        shares = finder.requiredShares(of: spec)
    }

    func contains(_ node: Node) -> Bool {
        node.takesTasks && node.hasRunner(for: spec) && finder.suits(node) && shares.allSatisfy(node.hasShare)
    }
}

extension ReplicatedStore {
    /// Whether nodes with different processors could take a container of the service now. If so, a node for whose
    /// processor the image was not built may pass the task on to another.
    package func suitsSeveralProcessors(_ service: Service) -> Bool {
        guard service.spec?.task?.container != nil else { return false }
        let eligible = EligibleNodes(for: service, in: self)
        var first: String?
        return nodes.contains { _, node in
            let own = node.facts.architecture
            guard own != first, eligible.contains(node) else { return false }
            defer { first = own }
            return first != nil
        }
    }
}
