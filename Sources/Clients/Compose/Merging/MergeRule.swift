import Model

/// How the values of one key are merged. The keys and their rules are those of Compose 5.5.
enum MergeRule: Equatable {
    /// Mappings are merged key by key, and a list gains the new items.
    case general
    /// The later value counts, even if it is null.
    case replace
    /// Options belong to their driver.
    case logging
    /// An item replaces the one that publishes the same ports.
    case ports
    /// A single string stands for a list of one item.
    case texts
    /// A list of `KEY=value` stands for a mapping.
    case pairs
    /// A list of names stands for a mapping with null values.
    case networks
    /// A list of names stands for a mapping with the default condition.
    case dependencies
    /// A mapping stands for a list of `name=address`: a name may appear twice.
    case hosts
    /// A string stands for a mapping with only a context.
    case build
    /// An item replaces the one with the same identity, also within one file.
    case unique(ListItemKind)

    init(_ path: [String]) {
        let own = Self.listed(path)
        // An entry without a value means something: a variable from the environment, or an empty label.
        self = own == .general && Self.listed(path.dropLast()) == .pairs ? .replace : own
    }

    private static func listed(_ path: [String]) -> MergeRule {
        guard path.count >= 3 else { return .general }
        let key = path.dropFirst(2).joined(separator: ".")
        guard path[0] == "services" else { return declarationRules[key] ?? .general }
        return serviceRules[key] ?? .general
    }

    private static let declarationRules: [String: MergeRule] = ["labels": .pairs, "ipam.config": .replace]
    private static let serviceRules: [String: MergeRule] = [
        "command": .replace, "entrypoint": .replace, "healthcheck.test": .replace,
        "environment": .pairs, "labels": .pairs, "annotations": .pairs, "deploy.labels": .pairs, "sysctls": .pairs,
        "build.args": .pairs, "build.labels": .pairs,
        "dns": .texts, "dns_search": .texts, "dns_opt": .texts, "label_file": .texts,
        "volumes": .unique(.mount), "tmpfs": .unique(.tmpfs), "devices": .unique(.device),
        "secrets": .unique(.secret), "configs": .unique(.config), "env_file": .unique(.variableFile),
        "networks": .networks, "depends_on": .dependencies, "extra_hosts": .hosts,
        "build": .build, "logging": .logging, "ports": .ports,
    ]

    var itemKind: ListItemKind? { if case .unique(let kind) = self { kind } else { nil } }

    /// Whether nothing of the earlier value stays.
    func replaces(_ base: YAMLNode, with over: YAMLNode) -> Bool {
        guard self == .logging, let old = base["driver"]?.text, let new = over["driver"]?.text else {
            return self == .replace
        }
        return old != new
    }

    /// Converts a short form to the one in which it can be merged with `other`.
    func expanded(_ node: YAMLNode, beside other: YAMLNode) -> YAMLNode {
        func holding(_ content: YAMLNode.Content) -> YAMLNode { YAMLNode(content, node.mark) }
        switch (self, node.content) {
        case (.pairs, .sequence(let items)) where items.allSatisfy(\.isScalar):
            return holding(.mapping(Merging.pairs(items)))
        case (.networks, .sequence(let items)) where items.allSatisfy(\.isScalar):
            return holding(.mapping(Self.mapping(of: items) { YAMLNode(.scalar(.null), $0) }))
        // Two lists stay a list, since only Compose knows the other form.
        case (.dependencies, .sequence(let items)) where items.allSatisfy(\.isScalar) && !other.pairs.isEmpty:
            return holding(.mapping(Self.mapping(of: items, Self.defaultDependency)))
        case (.hosts, .mapping(let mapping)): return holding(.sequence(Merging.lines(mapping)))
        case (.texts, .scalar), (.unique(.tmpfs), .scalar), (.unique(.variableFile), .scalar):
            return node.isNull ? node : holding(.sequence([node]))
        case (.build, .scalar) where !other.pairs.isEmpty:
            var mapping = YAMLMapping()
            mapping.set("context", node, at: node.mark)
            return holding(.mapping(mapping))
        default: return node
        }
    }

    /// The key that a list's item would have in the mapping that the list stands for.
    func entryName(of item: YAMLNode) -> String? {
        switch self {
        case .pairs, .networks, .dependencies: item.text?.variableName
        case .hosts: item.text.map { String($0.prefix { $0 != "=" && $0 != ":" }) }
        default: nil
        }
    }

    /// The published port of an item of `ports`; `nil`: the cluster chooses it, or the item is reported later.
    static func publishedPorts(_ item: YAMLNode) -> String? {
        let ports = ServiceReader.ports(item, "", Report())
        guard let first = ports.first, first.published != 0 else { return nil }
        return "\(first.publishedText) \(ports.count)"
    }

    private static func mapping(of names: [YAMLNode], _ value: (Mark) -> YAMLNode) -> YAMLMapping {
        var mapping = YAMLMapping()
        for name in names { mapping.set(name.text ?? "", value(name.mark), at: name.mark) }
        return mapping
    }

    private static func defaultDependency(at mark: Mark) -> YAMLNode {
        var mapping = YAMLMapping()
        mapping.set("condition", YAMLNode(.scalar(Scalar("service_started", isPlain: true)), mark), at: mark)
        mapping.set("required", YAMLNode(.scalar(Scalar("true", isPlain: true)), mark), at: mark)
        return YAMLNode(.mapping(mapping), mark)
    }
}
