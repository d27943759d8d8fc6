import Meanings
import Model
import Wire

/// A stack's files with its credentials replaced by the names of secrets.
///
/// The files are changed as text, and then read again. A change is kept only if every service then has the spec that it
/// had, except for what the change is meant to do.
package struct SecuredStack {
    package typealias Credential = StackCredentials.Credential

    /// All files, in their order; those without a credential are as they were.
    package private(set) var files: [StackReader.File]
    package private(set) var moved: [Credential] = []
    package private(set) var logins: [RotatingLogin] = []
    package private(set) var leftovers: [StackCredentials.Leftover]
    package let found: StackCredentials

    package init(_ found: StackCredentials, moving chosen: [Credential], rotating planned: [RotatingLogin] = []) {
        self.found = found
        files = found.files
        leftovers = found.leftovers
        if !tryEdits(moving: chosen, []) {
            for credential in chosen where !tryEdits(moving: moved + [credential], []) {
                let names = found.files.map(\.name)
                let other = credential.services.flatMap { found.reader.origins[$0]?.values.map(\.self) ?? [] }.first {
                    if case .stackFile(let mark) = $0 { !names.contains(mark.file) } else { false }
                }
                let reason =
                    other.map { "a service gets it in \($0.mark.file), and included or extended files are not changed" }
                    ?? "the file can't be changed there without changing something else, such as through an anchor"
                leftovers.append(.init(mark: credential.locations[0], subject: credential.names[0], reason: reason))
            }
        }
        for var login in planned where Set(login.serverKeys).isSubset(of: moved.map(\.key)) {
            if tryEdits(moving: moved, logins + [login]) { continue }
            for index in login.clients.indices where login.clients[index].whyStopFirst == nil {
                login.clients[index].whyStopFirst =
                    "its update_config can't be changed without changing another service's"
            }
            _ = tryEdits(moving: moved, logins + [login])
        }
        findUnusedValues()
    }

    /// How the new files differ from the secure files of an earlier run; `nil`: those can't be read.
    package func difference(from lastFiles: [StackReader.File]) -> StackDifference? {
        // Stand-ins would hide a variable that the new files no longer give.
        guard let reader = try? found.reader.renewed({ $0.envFileDefaults = [:] }) else { return nil }
        return StackDifference(from: lastFiles, to: files, reader)
    }

    package static func secretName(_ key: String, in stack: String) -> String { "\(stack)_\(key)" }

    /// Makes these changes in place of the earlier ones, if they come out right.
    private mutating func tryEdits(moving credentials: [Credential], _ rotating: [RotatingLogin]) -> Bool {
        guard let rewritten = rewrittenFiles(StackEdits(moving: credentials, rotating, in: found.reader.context.stack))
        else { return false }
        let standIns = found.standIns.keys.map { Array($0.utf8) }
        guard !rewritten.contains(where: { file in standIns.contains { file.text.contains($0) } }) else { return false }
        files = rewritten
        moved = credentials
        logins = rotating
        return true
    }

    private func rewrittenFiles(_ given: StackEdits) -> [StackReader.File]? {
        var edits = given
        guard !edits.declarations.isEmpty else { return found.files }
        guard edits.isValid else { return nil }
        let texts = VariableTexts(found, edits)
        guard let replaced = replacingScalars(texts.scalars) else { return nil }
        for service in texts.overrides.keys where edits.needs[service] == nil { edits.needs[service] = [] }
        // A service that inherits its keys from another would inherit that one's new secrets, unless it has a list of
        // its own.
        for _ in 0..<2 {
            guard let files = addingEntries(to: replaced, texts, edits), var reader = try? found.reader.renewed(),
                let after = try? reader.readStack(files), after.services.count == found.definition.services.count
            else { return nil }
            let wrong = zip(found.definition.services, after.services).filter { !isSame($0, $1, edits) }
            if wrong.isEmpty { return hasSameObjects(after, added: edits.declarations.count) ? files : nil }
            for (old, _) in wrong where edits.needs[found.key(of: old)] == nil { edits.needs[found.key(of: old)] = [] }
        }
        return nil
    }

    // MARK: - Changing the text

    private func replacingScalars(_ texts: [Mark: String]) -> [StackReader.File]? {
        var files = found.files
        for (index, file) in files.enumerated() {
            guard var editor = YAMLEditor(file.text) else { return nil }
            for (mark, text) in texts where mark.file == file.name {
                if let node = found.scalars[mark] { editor.replaceScalar(node, with: text) }
            }
            files[index].text = editor.text
        }
        return files
    }

    /// Gives the services their secrets, overrides variables, and declares the secrets.
    private func addingEntries(
        to files: [StackReader.File], _ texts: VariableTexts, _ edits: StackEdits
    ) -> [StackReader.File]? {
        let roots = files.enumerated().flatMap { index, file in file.documents.map { (fileIndex: index, root: $0) } }
        var editors = files.compactMap { YAMLEditor($0.text) }
        // A new top-level key goes to the end of its file, and so into that file's last document.
        guard let home = roots.last(where: { $0.fileIndex == roots[0].fileIndex }), editors.count == files.count else {
            return nil
        }
        for spec in found.definition.services {
            let key = found.key(of: spec)
            guard let secrets = edits.needs[key],
                let (index, root) = roots.last(where: { $0.root["services"]?[key] != nil }),
                let service = root["services"]?.pair(key), !service.value.mark.precedes(service.mark)
            else { continue }
            var overrides: [VariableTexts.Override] = []
            for override in texts.overrides[key] ?? [] {
                // A mapping can't have a key twice, so a variable that is the service's own alias is replaced.
                let pair = service.value["environment"]?.pair(override.name)
                let own = pair.flatMap { $0.mark.precedes(service.mark) ? nil : $0 }
                if let own, editors[index].replaceAlias(of: own, with: override.text) { continue }
                overrides.append(override)
            }
            var additions: [Addition] = [Addition(key: "secrets", inList: true, entries: secrets)]
            if !overrides.isEmpty {
                let inList = if case .sequence? = service.value["environment"]?.content { true } else { false }
                let entries = overrides.map {
                    inList ? YAMLEditor.quoted("\($0.name)=\($0.text)") : "\($0.name): \(YAMLEditor.quoted($0.text))"
                }
                additions.insert(
                    Addition(key: "environment", inList: inList, entries: entries, replaced: overrides.map(\.name)),
                    at: 0)
            }
            if edits.startingFirst.contains(key) {
                if let config = service.value["deploy"]?.pair("update_config") {
                    editors[index].append(["order: start-first"], inList: false, to: config)
                } else {
                    additions.append(
                        Addition(key: "deploy", inList: false, entries: ["update_config: {order: start-first}"]))
                }
            }
            Self.add(additions, to: service, root, &editors[index])
        }
        let declarations = edits.declarations
        if let declared = home.root.pair("secrets") {
            editors[home.fileIndex].append(declarations, inList: false, to: declared)
        } else {
            editors[home.fileIndex].addKey("secrets", declarations, inList: false, to: nil, in: home.root)
        }
        return zip(files, editors).map { StackReader.File(name: $0.name, text: $1.text) }
    }

    private struct Addition {
        var key: String
        var inList: Bool
        var entries: [String]
        /// The names of the inherited entries that give way to these.
        var replaced: [String] = []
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
                case .sequence(let items)?:
                    items.filter { !addition.replaced.contains($0.text?.variableName ?? "") }.map(YAMLEditor.flowText)
                case .mapping(let mapping)?:
                    mapping.pairs.filter { !addition.replaced.contains($0.key) }.map {
                        "\(YAMLEditor.quoted($0.key)): \(YAMLEditor.flowText($0.value))"
                    }
                case .scalar?, nil: []
                }
            editor.addKey(addition.key, inherited + addition.entries, inList: addition.inList, to: service, in: root)
        }
    }

    // MARK: - Checking the result

    private func isSame(_ old: ServiceSpec, _ new: ServiceSpec, _ edits: StackEdits) -> Bool {
        let service = found.key(of: old)
        var wanted = old
        var got = new
        for (index, line) in (old.task?.program?.environment ?? []).enumerated() {
            guard let parts = edits.actions[service]?[line.variableName] else { continue }
            let secured = SecuredValue(line.variableValue, actions: parts)
            guard secured.keepsOwnTemplates else { return false }
            wanted.task?.program?.environment[index] = "\(line.variableName)=\(secured.text)"
        }
        let added = (edits.needs[service] ?? []).map { key in
            SecretReference {
                $0.secretName = Self.secretName(key, in: found.reader.context.stack)
                $0.target = FileTarget { $0.name = key }
            }
        }
        guard added.allSatisfy({ new.task?.program?.secrets.contains($0) == true }) else { return false }
        got.task?.program?.secrets.removeAll(where: added.contains)
        if edits.startingFirst.contains(service) {
            wanted.update = wanted.update ?? UpdateConfig()
            wanted.update?.order = .startFirst
        }
        wanted.task?.program?.environment += edits.added[service] ?? []
        // An override has another position among the variables than the one that it replaces.
        wanted.task?.program?.environment.sort()
        got.task?.program?.environment.sort()
        // Swift calls strings equal that differ in their bytes.
        return wanted.encoded() == got.encoded()
    }

    private func hasSameObjects(_ after: StackDefinition, added: Int) -> Bool {
        let before = found.definition
        return after.networks == before.networks && after.configs.map(\.source) == before.configs.map(\.source)
            && after.secrets.count == before.secrets.count + added
            && before.secrets.allSatisfy { old in
                after.secrets.contains { ($0.name, $0.source) == (old.name, old.source) }
            }
    }

    /// Finds the values that every service overrides, and that the new files therefore still have.
    private mutating func findUnusedValues() {
        let used = Set(found.reader.origins.values.flatMap(\.values).map(\.mark))
        for document in found.files.flatMap(\.documents) {
            document.forEachScalar { node, path in
                guard let text = node.text, !used.contains(node.mark),
                    path.first?.hasPrefix("x-") == true || path.contains("environment"), !text.contains("$")
                else { return }
                let isListItem = path.last == "environment"
                let name = isListItem ? text.variableName : path.last ?? ""
                let value = isListItem ? text.variableValue : text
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
