import Text

extension Merging {
    /// Warns of each secret or config that `over` gives a second target. Swarm identifies a reference by its source,
    /// and so moves the file instead.
    static func warnOfSecondTargets(_ base: YAMLNode, _ over: YAMLNode, _ report: Report) {
        for service in over["services"]?.pairs ?? [] {
            for (key, kind) in [("secrets", ListItemKind.secret), ("configs", .config)] {
                guard case .sequence(let items)? = service.value[key]?.content,
                    case .sequence(let earlier)? = base["services"]?[service.key]?[key]?.content
                else { continue }
                let replaced = Set(items.map(kind.identity))
                let kept = Set(earlier.filter { !replaced.contains(kind.identity(of: $0)) }.compactMap(source))
                for item in items {
                    guard let name = source(item), kept.contains(name) else { continue }
                    report.warning(
                        item.mark,
                        "services.\(service.key.printable).\(key) gives \(name.printable) a second target, while "
                            + "Swarm moves it; to get Swarm's behaviour, write \(key): !override, with the whole list",
                        isOnSwarm: true)
                }
            }
        }
    }

    private static func source(_ item: YAMLNode) -> String? { item.text ?? item["source"]?.text }
}
