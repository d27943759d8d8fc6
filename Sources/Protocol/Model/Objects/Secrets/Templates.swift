import Wire

/// The secrets and configs that a template names, as it writes them. `TemplateNames` in `proto/model.proto`.
@frozen
public struct TemplateNames: Message {
    /// An empty name is computed when the template is filled in, and so may be any.
    public var secrets: [String] = []
    public var configs: [String] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.strings(1, "secrets", &secrets)
        try coder.strings(2, "configs", &configs)
        try coder.unknown(&unknown)
    }
}

/// A variable whose text names a secret or a config, and is filled in on the node. `VariableTemplate` in
/// `proto/model.proto`.
@frozen
public struct VariableTemplate: Message {
    /// The text is the last entry of this name in the program's environment.
    public var name = ""
    /// The references that it names, counted from 0 through the program's secrets and then its configs.
    public var named: [UInt32] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "name", &name)
        try coder.uint32s(2, "named", &named)
        try coder.unknown(&unknown)
    }
}

extension Driver {
    /// The only template driver.
    package static let golang = Driver { $0.name = "golang" }
}

extension ProgramSpec {
    /// The texts of `environment` by name; of two entries with one name the last counts.
    package var environmentByName: [String: String] {
        environment.reduce(into: [:]) { texts, entry in
            let parts = entry.utf8.split(separator: UInt8(ascii: "="), maxSplits: 1, omittingEmptySubsequences: false)
                .map { String(decoding: $0, as: UTF8.self) }
            if parts.count == 2 { texts[parts[0]] = parts[1] }
        }
    }
}

extension [SourceReference] {
    /// The references at `indices`, each with the reaction of a template that names them: their change is one of the
    /// template's file too.
    package func inheriting(_ reaction: Reaction?, at indices: [UInt32]) -> [SourceReference] {
        // That check reads the template's result, and would refuse a password for not being a certificate.
        var reaction = reaction
        if reaction?.verify == [Reaction.certificateCheck] { reaction?.verify = [] }
        guard let reaction = reaction?.unlessEmpty else { return [] }
        return indices.filter { $0 < count }.map { index in
            var reference = self[Int(index)]
            reference.reaction = reaction
            return reference
        }
    }
}

/// Finds the reference that a template means by a name.
///
/// As in Swarm that is its target, here with or without its usual folder; else its variable, or its source's name.
package struct ReferenceNames {
    private var byName: [String: [String: UInt32]] = [:]
    private var all: [String: [UInt32]] = [:]

    package init(_ files: [SourceReference]) {
        let spellings: [(SourceReference, String) -> String] = [
            { _, path in path },
            { file, path in path.hasPrefix("/") ? String(path.dropFirst()) : "/run/\(file.source.kind)s/\(path)" },
            { file, _ in file.target?.variable ?? "" }, { file, _ in file.name },
        ]
        for spell in spellings.reversed() {
            for (index, file) in files.enumerated() {
                byName[file.source.kind, default: [:]][spell(file, file.target?.name ?? "")] = UInt32(index)
            }
        }
        for (index, file) in files.enumerated() { all[file.source.kind, default: []].append(UInt32(index)) }
    }

    /// - Parameter kind: as `Source.kind`.
    package func index(of name: String, kind: String) -> UInt32? { find(name, kind: kind)?.index }

    /// The reference, and the suffix if the name means one of a signing key's accepted keys. A reference that has the whole
    /// name wins.
    package func find(_ name: String, kind: String) -> (index: UInt32, suffix: KeySuffix?)? {
        guard !name.isEmpty else { return nil }
        if let index = byName[kind]?[name] { return (index, nil) }
        guard kind == "secret", let (key, suffix) = KeySuffix.split(name), !key.isEmpty else { return nil }
        return byName[kind]?[key].map { ($0, suffix) }
    }

    /// All references that a template may read, ascending.
    package func indices(of names: TemplateNames) -> [UInt32] {
        let found = names.withKinds.flatMap { kind, name in
            name.isEmpty ? all[kind] ?? [] : index(of: name, kind: kind).map { [$0] } ?? []
        }
        return Set(found).sorted()
    }
}

extension TemplateNames {
    package var withKinds: [(kind: String, name: String)] {
        secrets.map { ("secret", $0) } + configs.map { ("config", $0) }
    }
}
