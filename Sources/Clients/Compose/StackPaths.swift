/// Finds and changes the paths in a stack file's tree.
struct StackPaths {
    /// - Parameter isMount: whether the path is one on the nodes, and not one that the client reads.
    let transform: (_ path: String, _ isMount: Bool) -> String

    /// Whether the source in a mount's short form is a path, and not a volume's name.
    static func isPath(_ source: some StringProtocol) -> Bool { "./~".contains(source.first ?? " ") }

    /// A path that is relative to `folder`, as seen from where `folder` starts; without `.` and `..` where possible.
    static func joined(_ folder: String, _ path: String) -> String {
        guard !path.hasPrefix("/"), !path.hasPrefix("~") else { return path }
        var parts: [Substring] = []
        for part in "\(folder)/\(path)".split(separator: "/") where part != "." {
            if part == "..", ![nil, "..", "~"].contains(parts.last) { parts.removeLast() } else { parts.append(part) }
        }
        let start = folder.hasPrefix("/") ? "/" : folder.hasPrefix("~") || parts.first == ".." ? "" : "./"
        return start + parts.joined(separator: "/")
    }

    /// - Parameter keys: those that lead to the node; a list item has the keys of its list.
    func rewritten(_ node: YAMLNode, keys: [String] = []) -> YAMLNode {
        var node = node
        switch node.content {
        case .scalar(let scalar):
            let text = scalar.isNull ? scalar.text : rewritten(scalar.text, keys)
            if text != scalar.text { node.content = .scalar(Scalar(text, isPlain: scalar.isPlain)) }
        case .sequence(let items): node.content = .sequence(items.map { rewritten($0, keys: keys) })
        case .mapping(var mapping):
            if keys.count == 2, let command = mapping.pair("x-from-command"), mapping["x-working-dir"] == nil {
                mapping.set(
                    "x-working-dir", YAMLNode(.scalar(Scalar(".", isPlain: false)), command.value.mark),
                    at: command.mark)
                node.content = .mapping(mapping)
            }
            // A volume's source or device is a path only if it is a bind mount.
            let isBind = mapping[keys.last == "driver_opts" ? "o" : "type"]?.text == "bind"
            return node.mappingValues { rewritten($0.value, keys: keys + (isBind ? ["bind"] : []) + [$0.key]) }
        }
        return node
    }

    private func rewritten(_ text: String, _ keys: [String]) -> String {
        switch (keys.first, keys.dropFirst(2).joined(separator: ".")) {
        case ("secrets", "file"), ("configs", "file"), ("services", "env_file"), ("services", "env_file.path"),
            ("secrets", "x-working-dir"), ("configs", "x-working-dir"):
            return transform(text, false)
        case ("services", "volumes.bind.source"): return transform(text, true)
        case ("volumes", "driver_opts.bind.device"): return text.hasPrefix(".") ? transform(text, true) : text
        case ("services", "volumes"):
            let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
            guard parts.count == 2, Self.isPath(parts[0]), !parts[0].hasPrefix("/") else { return text }
            return "\(transform(String(parts[0]), true)):\(parts[1])"
        default: return text
        }
    }
}
