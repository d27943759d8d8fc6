import Model

/// Rewrites merged files as one file that means the same wherever it is read: its paths are absolute, no `$` begins a
/// variable, and no variable takes its value from the environment.
struct WholeFile {
    let context: StackContext

    /// The keys for which Docker accepts only a number or a Boolean, not a string that spells one.
    private static let typedKeys = Set(
        [
            "replicas", "parallelism", "max_failure_ratio", "max_attempts", "max_replicas_per_node", "pids", "retries",
            "target", "published", "soft", "hard", "mode", "size", "privileged", "external", "internal", "attachable",
            "disable", "nocopy",
        ] + PlainOption.all.filter { !$0.isWrittenAsText }.map(\.stackKey))
    /// The mappings whose keys are the user's, and whose values are strings.
    private static let freeMappings: Set<String> = [
        "environment", "labels", "options", "driver_opts", "sysctls", "args", "extra_hosts", "x-seeds",
    ]

    /// - Parameter path: the keys that lead to the node; a list item has the path of its list.
    func rewritten(_ node: YAMLNode, path: [String] = []) -> YAMLNode {
        var node = node
        switch node.content {
        case .scalar(let scalar):
            node.content = .scalar(rewritten(scalar, path))
        case .sequence(let items):
            node.content = .sequence(items.map { rewritten($0, path: path) })
        case .mapping(var mapping):
            if path.count == 2, let command = mapping.pair("x-from-command"), mapping["x-working-dir"] == nil {
                var folder = command.value
                folder.content = .scalar(Scalar(".", isPlain: false))
                mapping.set("x-working-dir", folder, at: command.mark)
            }
            // A volume's source is a name; a bind mount's source is a path.
            let isBind = path.last == "volumes" && mapping["type"]?.text == "bind"
            for pair in mapping.pairs {
                let keys = isBind ? ["bind", pair.key] : [pair.key]
                mapping.set(pair.key, rewritten(pair.value, path: path + keys), at: pair.mark)
            }
            node.content = .mapping(mapping)
        }
        return node
    }

    private func rewritten(_ scalar: Scalar, _ path: [String]) -> Scalar {
        if path.first == "services", path.dropFirst(2).first == "environment" {
            if path.count == 4, scalar.isNull, let value = context.variables[path[3]] {
                return Scalar(Interpolation.escape(value), isPlain: false)
            }
            if path.count == 3, !scalar.text.contains("="), let value = context.variables[scalar.text] {
                return Scalar(Interpolation.escape("\(scalar.text)=\(value)"), isPlain: false)
            }
        }
        if Self.isTyped(path), Self.isNumberOrTruth(scalar.text) { return Scalar(scalar.text, isPlain: true) }
        let text = scalar.isNull ? scalar.text : rewritten(scalar.text, path)
        return Scalar(Interpolation.escape(text), isPlain: scalar.isPlain)
    }

    private static func isTyped(_ path: [String]) -> Bool {
        let inner = path.dropFirst(2)
        guard let key = inner.last, !inner.contains(where: { freeMappings.contains($0) || $0.hasPrefix("x-") }) else {
            return false
        }
        return inner.first == "ulimits" || typedKeys.contains(key) && (key != "target" || inner.first == "ports")
    }

    private static func isNumberOrTruth(_ text: String) -> Bool {
        ["true", "false"].contains(text) || Double(text) != nil && text.allSatisfy("-.0123456789".contains)
    }

    private func rewritten(_ text: String, _ path: [String]) -> String {
        switch (path.first, path.dropFirst(2).joined(separator: ".")) {
        case ("secrets", "file"), ("configs", "file"), ("services", "env_file"), ("services", "env_file.path"),
            ("services", "volumes.bind.source"), ("secrets", "x-working-dir"), ("configs", "x-working-dir"):
            return context.absolute(text)
        case ("services", "volumes"):
            let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
            guard parts.count == 2, parts[0].hasPrefix(".") || parts[0].hasPrefix("~") else { return text }
            return "\(context.absolute(String(parts[0]))):\(parts[1])"
        default: return text
        }
    }
}
