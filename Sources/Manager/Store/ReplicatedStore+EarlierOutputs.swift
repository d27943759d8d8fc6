import Model

// Releases before level 13 could quote a value in a program's output: an encoded one, or one that the node had forgotten.
// Nobody can tell any more which texts do, so none of them is kept.

extension ReplicatedStore {
    /// Whether a node's release masks output as this one does.
    package func masksOutput(_ node: NodeID) -> Bool {
        sharedNode(node)?.value.description?.level ?? 0 >= FeatureLevel.maskedOutput
    }

    mutating func dropEarlierOutputs() {
        for rollout in rollouts.values { dropOutputs(of: rollout) }
        for secret in secrets.values { dropOutputs(of: secret) }
        for service in services.values where service.updateStatus?.fault?.isOfEngine != true {
            dropOutputs(of: service)
        }
        for var task in tasks.values where task.state != .rejected && task.status?.fault?.isOfEngine != true {
            guard let status = task.status, status != status.withOutputsDropped else { continue }
            task.status?.dropOutputs()
            putSilently(task)
        }
    }

    private mutating func dropOutputs(of row: some StoredKind & QuotingOutput & Equatable) {
        if case let cut = row.withOutputsDropped, cut != row { putSilently(cut) }
    }
}

extension Fault {
    /// Whether its output is an engine's message, and no program's.
    fileprivate var isOfEngine: Bool { reason.isOfNode || reason == .imageMissing }
}
