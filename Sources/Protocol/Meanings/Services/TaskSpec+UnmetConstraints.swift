import Model

extension TaskSpec {
    /// Each constraint that some node does not meet, with the nodes' values: `node.labels.zone==a: m1 has "b"`.
    package func unmetConstraints(on nodes: [Node]) -> [String] {
        let sorted = nodes.sorted { $0.name.precedesNaturally($1.name) }
        let most = 10
        return (placement?.constraints ?? []).compactMap { text in
            guard let constraint = try? Constraint(text), !nodes.allSatisfy(constraint.matches) else { return nil }
            // Only an administrator is shown an engine's labels.
            if case .engineLabel = constraint.key { return text }
            let named = sorted.filter(constraint.matches) + sorted.filter { !constraint.matches($0) }
            let values = named.prefix(most).map { node in
                let value = constraint.actualValue(on: node)
                return "\(node.name) has \(value.isEmpty ? "no value" : "\"\(value.abridged(to: 64))\"")"
            }
            return "\(text): " + values.joined(separator: ", ") + (nodes.count > most ? ", and so on" : "")
        }
    }
}
