extension YAMLNode {
    /// A stack file's tree in which each name without a value in a service's `environment` has that of `variables`.
    ///
    /// - Parameter path: the keys that lead to the node.
    func passingOn(_ variables: [String: String], path: [String] = []) -> YAMLNode {
        guard path.first ?? "services" == "services", path.dropFirst(2).first ?? "environment" == "environment" else {
            return self
        }
        func text(_ text: String, at mark: Mark) -> YAMLNode { YAMLNode(.scalar(Scalar(text, isPlain: false)), mark) }
        switch content {
        case .scalar:
            guard path.count == 4, isNull, let value = variables[path[3]] else { return self }
            return text(value, at: mark)
        case .sequence(let items):
            guard path.count == 3 else { return self }
            let passed = items.map { item in
                guard let name = item.text, !name.contains("="), let value = variables[name] else { return item }
                return text("\(name)=\(value)", at: item.mark)
            }
            return YAMLNode(.sequence(passed), mark)
        case .mapping: return mappingValues { $0.value.passingOn(variables, path: path + [$0.key]) }
        }
    }
}
