import Model
import Wire

/// A stack's files with its credentials replaced by the names of secrets.
///
/// The files are changed as text, and then read again. A credential is moved only if every service then has the spec
/// that it had, except for the secrets that it needs and the variables that name them.
package struct SecuredStack {
    package typealias Credential = StackCredentials.Credential

    /// All files, in their order; those without a credential are as they were.
    package private(set) var files: [StackReader.File]
    package private(set) var moved: [Credential] = []
    package private(set) var leftovers: [StackCredentials.Leftover]
    private let found: StackCredentials
    private let unused: StackReader

    /// The maximum number of templates of a service.
    private static let maxTemplates = 64

    /// - Parameter unused: the reader that `found` was given.
    package init(_ found: StackCredentials, moving chosen: [Credential], _ unused: StackReader) {
        (self.found, self.unused, files, leftovers) = (found, unused, found.files, found.leftovers)
        if let all = rewrittenFiles(moving: chosen) {
            (files, moved) = (all, chosen)
        } else {
            for credential in chosen {
                guard let more = rewrittenFiles(moving: moved + [credential]) else {
                    let reason =
                        "the file can't be changed there without changing something else, such as through an anchor"
                    leftovers.append(.init(mark: credential.places[0], subject: credential.names[0], reason: reason))
                    continue
                }
                (files, moved) = (more, moved + [credential])
            }
        }
        findUnusedValues()
    }

    package static func secretName(_ key: String, in stack: String) -> String { "\(stack)_\(key)" }

    /// What each variable of each service must have in place of its credentials, in order.
    private typealias Actions = [String: [String: [(range: Range<Int>, text: String)]]]

    private func rewrittenFiles(moving credentials: [Credential]) -> [StackReader.File]? {
        guard !credentials.isEmpty else { return found.files }
        var (actions, needs) = (Actions(), [String: [String]]())
        for credential in credentials {
            for service in credential.services { needs[service, default: []].append(credential.key) }
            for use in credential.uses {
                actions[use.service, default: [:]][use.variable, default: []].append(
                    (use.range, "{{secret \"\(credential.key)\"\(use.isEncoded ? " | url" : "")}}"))
                actions[use.service]?[use.variable]?.sort { $0.range.lowerBound < $1.range.lowerBound }
            }
        }
        guard actions.values.allSatisfy({ $0.count <= Self.maxTemplates }), let replaced = replacingScalars(actions)
        else { return nil }
        // A service that inherits its keys from another would inherit that one's new secrets, unless it has a list of
        // its own.
        for _ in 0..<2 {
            guard let files = addingEntries(to: replaced, actions, needs, keys: credentials.map(\.key)) else {
                return nil
            }
            var reader = unused
            guard let after = try? reader.readStack(files), after.services.count == found.definition.services.count
            else { return nil }
            let wrong = zip(found.definition.services, after.services).filter { !isSame($0, $1, actions, needs) }
            if wrong.isEmpty { return hasSameObjects(after, added: credentials.count) ? files : nil }
            for (old, _) in wrong where needs[found.key(of: old)] == nil { needs[found.key(of: old)] = [] }
        }
        return nil
    }

    // MARK: - Changing the text

    /// The variables of a service that get actions, each with its origin and its new text.
    private func newTexts(of spec: ServiceSpec, _ actions: Actions) -> [(
        name: String, origin: VariableOrigin, text: String
    )] {
        let service = found.key(of: spec)
        return (spec.task?.program?.environment ?? []).compactMap { line in
            guard let parts = actions[service]?[line.variableName],
                let origin = found.reader.origins[service]?[line.variableName]
            else { return nil }
            let (text, prefix) = found.writtenText(of: line, at: origin)
            return (
                line.variableName, origin,
                text.replacing(parts.map { ($0.range.lowerBound + prefix..<$0.range.upperBound + prefix, $0.text) })
            )
        }
    }

    private func replacingScalars(_ actions: Actions) -> [StackReader.File]? {
        var texts: [Mark: String] = [:]
        for case (_, .stackFile(let mark), let text) in found.definition.services.flatMap({ newTexts(of: $0, actions) })
        { texts[mark] = text }
        var files = found.files
        for (place, file) in files.enumerated() {
            guard var editor = YAMLEditor(file.text) else { return nil }
            for (mark, text) in texts where mark.file == file.name {
                if let node = found.scalars[mark] { editor.replaceScalar(node, with: text) }
            }
            files[place].text = editor.text
        }
        return files
    }

    /// Gives the services their secrets, overrides the variables of an `env_file`, and declares the secrets.
    private func addingEntries(
        to files: [StackReader.File], _ actions: Actions, _ needs: [String: [String]], keys: [String]
    ) -> [StackReader.File]? {
        let roots = files.compactMap { try? YAMLNode.read($0.text, file: $0.name) }
        var editors = files.compactMap { YAMLEditor($0.text) }
        guard roots.count == files.count, editors.count == files.count else { return nil }
        for spec in found.definition.services {
            let key = found.key(of: spec)
            guard let secrets = needs[key], let place = roots.lastIndex(where: { $0["services"]?[key] != nil }),
                let service = roots[place]["services"]?.pair(key), !service.value.mark.precedes(service.mark)
            else { continue }
            let overrides = newTexts(of: spec, actions).filter { if case .envFile = $0.origin { true } else { false } }
            var additions: [Addition] = [Addition(key: "secrets", inList: true, entries: secrets)]
            if !overrides.isEmpty {
                let inList = if case .sequence? = service.value["environment"]?.content { true } else { false }
                let entries = overrides.map {
                    inList ? YAMLEditor.quoted("\($0.name)=\($0.text)") : "\($0.name): \(YAMLEditor.quoted($0.text))"
                }
                additions.insert(Addition(key: "environment", inList: inList, entries: entries), at: 0)
            }
            Self.add(additions, to: service, roots[place], &editors[place])
        }
        let stack = found.reader.context.stack
        let declarations = keys.map { "\($0): {external: true, name: \(Self.secretName($0, in: stack))}" }
        if let declared = roots[0].pair("secrets") {
            editors[0].append(declarations, inList: false, to: declared)
        } else {
            editors[0].addKey("secrets", declarations, inList: false, to: nil, in: roots[0])
        }
        return zip(files, editors).map { StackReader.File(name: $0.name, text: $1.text) }
    }

    private struct Addition {
        var key: String
        var inList: Bool
        var entries: [String]
    }

    private static func add(
        _ additions: [Addition], to service: YAMLMapping.Pair, _ root: YAMLNode, _ editor: inout YAMLEditor
    ) {
        // An anchor comes before its aliases, so a key from before the service's own is inherited.
        func ownPair(_ key: String) -> YAMLMapping.Pair? {
            service.value.pair(key).flatMap { $0.mark.precedes(service.mark) ? nil : $0 }
        }
        // Both may be inserted after the same line, where a new key must come last.
        for addition in additions where !addition.entries.isEmpty {
            if let pair = ownPair(addition.key) { editor.append(addition.entries, inList: addition.inList, to: pair) }
        }
        for addition in additions where ownPair(addition.key) == nil {
            let inherited: [String] =
                switch service.value[addition.key]?.content {
                case .sequence(let items)?: items.map(YAMLEditor.flowText)
                case .mapping(let mapping)?:
                    mapping.pairs.map { "\(YAMLEditor.quoted($0.key)): \(YAMLEditor.flowText($0.value))" }
                case .scalar?, nil: []
                }
            editor.addKey(addition.key, inherited + addition.entries, inList: addition.inList, to: service, in: root)
        }
    }

    // MARK: - Checking the result

    private func isSame(_ old: ServiceSpec, _ new: ServiceSpec, _ actions: Actions, _ needs: [String: [String]]) -> Bool
    {
        let service = found.key(of: old)
        var (wanted, got) = (old, new)
        wanted.task?.program?.environment = (old.task?.program?.environment ?? []).map { line in
            guard let parts = actions[service]?[line.variableName] else { return line }
            var value = Array(line.variableValue.utf8)
            for (range, text) in parts.reversed() { value.replaceSubrange(range, with: text.utf8) }
            return line.variableName + "=" + String(decoding: value, as: UTF8.self)
        }
        let added = (needs[service] ?? []).map { key in
            SecretReference {
                $0.secretName = Self.secretName(key, in: found.reader.context.stack)
                $0.target = FileTarget { $0.name = key }
            }
        }
        guard added.allSatisfy({ new.task?.program?.secrets.contains($0) == true }) else { return false }
        got.task?.program?.secrets.removeAll(where: added.contains)
        return wanted == got
    }

    private func hasSameObjects(_ after: StackDefinition, added: Int) -> Bool {
        let before = found.definition
        return after.networks == before.networks && after.configs.map(\.source) == before.configs.map(\.source)
            && after.secrets.count == before.secrets.count + added
            && after.secrets.map(\.source).filter { $0 != .external }
                == before.secrets.map(\.source).filter { $0 != .external }
    }

    /// Finds the values that every service overrides, and that the new files therefore still have.
    private mutating func findUnusedValues() {
        let used = Set(found.reader.origins.values.flatMap(\.values).map(\.mark))
        for file in found.files {
            (try? YAMLNode.read(file.text, file: file.name))?.forEachScalar { node, path in
                guard let text = node.text, !used.contains(node.mark),
                    path.first?.hasPrefix("x-") == true || path.contains("environment"), !text.contains("$")
                else { return }
                let (name, value) =
                    path.last == "environment" ? (text.variableName, text.variableValue) : (path.last ?? "", text)
                guard !CredentialWords.parts(ofVariable: name, value).isEmpty,
                    !leftovers.contains(where: { $0.mark == node.mark })
                else { return }
                leftovers.append(.init(mark: node.mark, subject: name, reason: "no task gets it; remove it"))
            }
        }
    }
}

extension YAMLNode {
    fileprivate func pair(_ key: String) -> YAMLMapping.Pair? {
        if case .mapping(let mapping) = content { mapping.pair(key) } else { nil }
    }
}

extension Mark {
    fileprivate func precedes(_ other: Mark) -> Bool { (line, column) < (other.line, other.column) }
}
