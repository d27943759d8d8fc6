import Model

extension PreviewChange {
    /// The changes that are set; the first one is previewed.
    package var operations: [Operation] {
        let all: [Operation?] = [
            secret.map(Operation.replaceSecret), config.map(Operation.replaceConfig),
            service.map(Operation.replaceService), stack.map(Operation.deployStack),
        ]
        return all.compactMap { $0 }
    }

    var level: UInt32? { operations.map(\.level).max() }
    var object: Permission.Object { operations.first?.row.permission.object ?? .cluster }
}
