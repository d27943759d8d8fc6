import Text

extension Merging {
    /// Warns of each secret or config that `over` gives a second target. Swarm identifies a reference by its source,
    /// and so moves the file instead.
    static func warnOfSecondTargets(_ base: YAMLNode, _ over: YAMLNode, _ report: Report) {
        guard case .mapping(let services)? = over["services"]?.content, over["services"]?.tag == "" else { return }
        for service in services.pairs where service.value.tag.isEmpty {
            for kind in ["secrets", "configs"] {
                guard let later = service.value[kind], later.tag.isEmpty, case .sequence(let items) = later.content,
                    case .sequence(let earlier)? = base["services"]?[service.key]?[kind]?.content
                else { continue }
                let replaced = Set(items.compactMap(target))
                let kept = Set(earlier.filter { !replaced.contains(target($0) ?? "") }.compactMap(source))
                for item in items {
                    guard let name = source(item), kept.contains(name) else { continue }
                    report.warning(
                        item.mark,
                        "services.\(service.key.printable).\(kind) gives \(name.printable) a second target, while "
                            + "Swarm moves it; to get Swarm's behaviour, write \(kind): !override, with the whole list",
                        isOnSwarm: true)
                }
            }
        }
    }

    private static func source(_ item: YAMLNode) -> String? { item.text ?? item["source"]?.text }
    private static func target(_ item: YAMLNode) -> String? {
        item["target"]?.text ?? item["x-env"]?.text ?? source(item)
    }
}
