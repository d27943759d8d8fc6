import Wire

extension Node {
    /// The description whose platform and attributes are used by constraints, placeholders and lists.
    ///
    /// A node that could change them by itself could choose its tasks, and so obtain their secrets.
    package var facts: NodeDescription { accepted ?? description ?? NodeDescription() }
}

extension NodeDescription {
    /// Host name, platform and attributes that differ from `known`, as `KEY=VALUE`; a dropped attribute has no value.
    package func claims(against known: NodeDescription) -> [String] {
        var claims: [String] = []
        if hostname != known.hostname { claims.append("node.hostname=\(hostname)") }
        if os != known.os { claims.append("node.platform.os=\(os)") }
        if architecture != known.architecture { claims.append("node.platform.arch=\(architecture)") }
        for (key, value) in attributes.pairs where known.attributes[key] != value {
            claims.append("engine.labels.\(key)=\(value)")
        }
        for (key, _) in known.attributes.pairs where attributes[key] == nil { claims.append("engine.labels.\(key)=") }
        return claims
    }
}
