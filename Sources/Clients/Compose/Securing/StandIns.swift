import Bytes
import Model

/// Texts that stand in for passwords which are stored, and no longer in the files.
///
/// After its first run, `stack secure` tells the user to remove the passwords from `.env` and from each `env_file`. The
/// project's next file would then give the tasks empty passwords, or none. So each such gap is filled with a text that stands
/// for the stored value, and that is moved like any password, but never stored.
struct StandIns {
    private enum Gap: Hashable {
        /// A variable of the project that yields nothing.
        case variable(String)
        /// A secret in a task's variable, which is filled in only if the service's `env_file` lacks that variable.
        case action(service: String, variable: String, start: Int)
    }

    private let earlier: EarlierSecrets
    private var values: [Gap: String] = [:]
    /// The key of the secret for which each text stands.
    private(set) var keys: [String: String] = [:]

    /// Gives each gap a text of its own, with which the files can be read for a first time.
    init(numberingGapsOf files: [StackReader.File], _ unused: StackReader, after earlier: EarlierSecrets) {
        self.earlier = earlier
        var reader = try? unused.renewed()
        let written = try? reader?.merged(files, interpolates: false)
        for (service, templates) in earlier.templates {
            let environment = Self.environment(of: written?["services"]?[service])
            for (name, template) in templates {
                let unset = environment[name].map { Self.emptyVariables(in: $0, of: name, unused.context) } ?? []
                let actions = EarlierSecrets.actions(in: template).map {
                    Gap.action(service: service, variable: name, start: $0.range.lowerBound)
                }
                for gap in unset.map(Gap.variable) + actions where values[gap] == nil {
                    let text = "conclave.gap.\(values.count)."
                    values[gap] = text
                    keys[text] = ""
                }
            }
        }
    }

    /// Gives the gaps of one secret the same text, since equal values show which variables belong to one account. If the files
    /// still have that secret's password elsewhere, the gaps get it. Gaps that belong to no secret stay empty.
    ///
    /// - Parameter found: what the files have with the numbered gaps.
    func matched(in found: StackCredentials) -> StandIns {
        let stored = found.credentials.flatMap(\.uses).compactMap { use in
            earlier.storedKey(for: use, in: found).map {
                (text: use.value, key: $0, gaps: keys.keys.filter(use.value.contains))
            }
        }
        var matched = self
        matched.keys = [:]
        var texts = [String: String]()
        for (numbered, key, gaps) in stored where gaps == [numbered] && texts[numbered] == nil {
            texts[numbered] = stored.first { $0.key == key && $0.gaps.isEmpty }?.text ?? Self.text(for: key)
            matched.keys[Self.text(for: key)] = key
        }
        // A secret that also has the text around its gaps gets a stand-in with that text.
        for (whole, key, gaps) in stored where !gaps.isEmpty && gaps != [whole] {
            for gap in gaps where texts[gap] == nil { texts[gap] = Self.text(for: key) }
            let text = gaps.reduce(whole) { $0.replacing($1, with: texts[$1] ?? "") }
            if Self.hasStandIn(text), matched.keys[text] == nil { matched.keys[text] = key }
        }
        let endings = lostNewlines(in: found)
        matched.values = values.compactMapValues { gap in texts[gap].map { $0 + endings[gap, default: ""] } }
        return matched
    }

    /// The newlines with which each numbered gap's value has ended. A secret lacks them, and only the template has kept them.
    private func lostNewlines(in found: StackCredentials) -> [String: String] {
        func newlines(in text: String, from offset: Int) -> Int {
            text.utf8.dropFirst(offset).prefix { $0 == 0x0a }.count
        }
        var endings = [String: String]()
        for use in found.credentials.flatMap(\.uses) where use.source != nil || use.isPassedOn {
            guard let gap = keys.keys.first(where: use.value.hasSuffix),
                let action = earlier.action(for: use, in: found),
                let template = earlier.templates[use.service]?[use.span.variable]
            else { continue }
            let had = newlines(in: template, from: action.range.upperBound)
            // A task's variable loses one final newline.
            let isLast = had > 0 && action.range.upperBound + had == template.utf8.count
            let has = newlines(in: found.value(of: use.span.variable, in: use.service), from: use.span.range.upperBound)
            endings[gap] = String(repeating: "\n", count: max(0, had - (isLast ? 1 : 0) - has))
        }
        return endings
    }

    private static let marker = "conclave.stored."
    private static func text(for key: String) -> String { "\(marker)\(key)." }

    /// Whether a credential has a stand-in without being one, so that no stored value gives it.
    static func isOrphan(_ text: String, among keys: [String: String]) -> Bool {
        keys[text] == nil && hasStandIn(text)
    }

    static func hasStandIn(_ text: String) -> Bool { text.contains(marker) }

    func fillGaps(in context: inout StackContext) {
        for case (.variable(let name), let value) in values { context.variables[name] = value }
        for (service, templates) in earlier.templates {
            for (name, template) in templates {
                context.envFileDefaults[service, default: [:]][name] = filled(template, of: name, in: service)
            }
        }
    }

    /// A variable as it was before it got its secrets.
    private func filled(_ template: String, of variable: String, in service: String) -> String? {
        var bytes = Array(template.utf8)
        if bytes.last == 0x0a { bytes.removeLast() }
        for action in EarlierSecrets.actions(in: template).reversed() {
            let gap = Gap.action(service: service, variable: variable, start: action.range.lowerBound)
            guard let value = earlier.userName(behind: action.key) ?? values[gap] else { return nil }
            bytes.replaceSubrange(action.range, with: (action.isEncoded ? Percent.encoded(value) : value).utf8)
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    static func environment(of service: YAMLNode?) -> YAMLMapping {
        switch service?["environment"]?.content {
        case .sequence(let items)?: Merging.pairs(items)
        case .mapping(let mapping)?: mapping
        case .scalar?, nil: YAMLMapping()
        }
    }

    /// The project's variables from which a task's variable gets nothing, or an error.
    private static func emptyVariables(in node: YAMLNode, of name: String, _ context: StackContext) -> [String] {
        guard case .scalar(let scalar) = node.content else { return [] }
        let written = scalar.isNull ? "${\(name)}" : scalar.text
        return WrittenText.emptySubstitutions(in: written, variables: context.variables)
            .filter { context.variables[$0, default: ""].isEmpty }
    }
}

extension StackCredentials {
    /// The credentials in files whose stack may have been secured before. Variables that were moved then are found again,
    /// whatever their names are, and even if their values are gone.
    package static func find(
        in files: [StackReader.File], _ reader: StackReader, also: Set<String>, after earlier: EarlierSecrets
    ) throws(StackProblems) -> StackCredentials {
        func read(with standIns: StandIns, also: Set<String>) throws(StackProblems) -> StackCredentials {
            try StackCredentials(
                files, reader.renewed(standIns.fillGaps), also: also, standIns: standIns.keys, after: earlier)
        }
        let numbered = StandIns(numberingGapsOf: files, reader, after: earlier)
        let first = try read(with: numbered, also: also)
        return try read(with: numbered.matched(in: first), also: also.union(first.undetectedSources))
    }

    /// The project's variables that do not look like credentials, and that `--also` has moved before.
    private var undetectedSources: [String] {
        let usedKeys = earlier.usedKeys.intersection(earlier.storedKeys)
        return reader.uses.values.joined().filter { name in
            usedKeys.contains(name.lowercased()) && !credentials.contains { $0.names.contains(name) }
        }
    }
}
