import Meanings
import Model
import Text

/// The likely credentials that a stack's files give to tasks in plain text. Nothing here prints a value.
package struct StackCredentials {
    /// One account's value, with all the variables that have it.
    package struct Credential {
        /// Its secret's key in the new file.
        package var key = ""
        var uses: [CredentialUse]

        package var value: String { uses[0].value }
        /// Where the value is written.
        package var locations: [Mark] { uses.map(\.location).withoutRepeats }
        /// The variables that it is known by.
        package var names: [String] {
            uses.flatMap { [$0.source, $0.span.variable].compactMap(\.self) }.withoutRepeats
        }
        /// Whether the files still have its value.
        package var isWritten: Bool { uses[0].isWritten }
        /// The project's variables that have exactly its value, with no text around it.
        package var sources: [String] { uses.filter(\.isWholeSource).compactMap(\.source).withoutRepeats }
        /// The first task's variable in which its secret also has the text around a source that is no longer set.
        package var variableWithStoredText: String? {
            uses.first { !$0.isWritten && $0.source != nil && !$0.isWholeSource }?.span.variable
        }
        /// The keys of the services that get it.
        package var services: [String] { Set(uses.map(\.service)).sorted() }

        package func hasValue(of other: Credential) -> Bool { value.utf8.elementsEqual(other.value.utf8) }

        /// Whether the two have the same value, and the files leave open whether they are one account's.
        package func mayBeSame(as other: Credential) -> Bool {
            hasValue(of: other) && !uses.contains { use in other.uses.contains(where: use.contradicts) }
        }

        package mutating func absorb(_ other: Credential) { uses += other.uses }
    }

    /// A likely credential that stays where it is.
    package struct Leftover: Hashable {
        package let mark: Mark
        package let subject: String
        package let reason: String
    }

    package private(set) var credentials: [Credential] = []
    package private(set) var leftovers: [Leftover] = []
    package let files: [StackReader.File]
    /// Its variables are as they are written, so a program's own templates are not escaped.
    package let definition: StackDefinition
    /// The reader, after it has read the files.
    let reader: StackReader
    /// The scalars of the files as they are written.
    private(set) var scalars: [Mark: YAMLNode] = [:]
    let databases: [StackDatabase]
    /// The texts that stand for stored values, each with its secret's key.
    let standIns: [String: String]
    let earlier: EarlierSecrets
    let also: Set<String>
    /// The keys that the files have themselves.
    private var declaredKeys: Set<String> = []
    private var takenKeys: Set<String> = []

    /// The longest text of a variable that is a template, with room for its actions.
    private static let templateBytes = 3800

    /// - Parameter also: variables that are credentials whatever their names are.
    package init(
        _ files: [StackReader.File], _ unused: StackReader, also: Set<String> = [], standIns: [String: String] = [:],
        after earlier: EarlierSecrets = EarlierSecrets()
    ) throws(StackProblems) {
        self.earlier = earlier
        self.standIns = standIns
        let literal = try unused.renewed { $0.escapesOwnTemplates = false }
        // A service of an inactive profile shares its passwords with the others, but may be one that can't be deployed.
        var all = try literal.renewed { $0.profiles = ["*"] }
        var reader = try (try? all.readStack(files)) == nil ? literal.renewed() : all.renewed()
        let merged = try reader.merged(files)
        definition = try reader.defineStack(merged, files)
        self.files = files
        self.reader = reader
        self.also = also
        let prefix = reader.context.stack.count + 1
        databases = definition.services.compactMap { StackDatabase($0, key: String($0.name.dropFirst(prefix))) }
        for document in files.flatMap(\.documents) {
            document.forEachScalar { node, _ in scalars[node.mark] = node }
        }
        if case .mapping(let declared)? = merged["secrets"]?.content {
            takenKeys = Set(declared.pairs.map { $0.key.lowercased() })
        }
        takenKeys.formUnion(
            definition.services.flatMap { $0.task.files }.compactMap(\.target?.label).map { $0.lowercased() })
        declaredKeys = takenKeys
        for spec in definition.services {
            let variables = spec.task?.program?.variables ?? [:]
            for line in spec.task?.program?.environment ?? [] { examineVariable(line, of: key(of: spec), variables) }
        }
        for index in credentials.indices {
            credentials[index].key = freeKey(like: preferredKey(of: credentials[index]))
        }
        examineOtherKeys(merged)
        for (name, mark) in reader.variables.marks.sorted(by: { $0.value.line < $1.value.line })
        where !CredentialWords.parts(ofVariable: name, reader.context.variables[name] ?? "").isEmpty {
            let value = reader.context.variables[name] ?? ""
            let isUsed = credentials.contains { $0.names.contains(name) || value.contains($0.value) }
            if !isUsed {
                leftovers.append(
                    Leftover(mark: mark, subject: name, reason: "no variable of a task gets its value from here"))
            }
        }
    }

    /// The names of the variables that seem to have credentials.
    package static func plainVariables(of services: [ServiceSpec]) -> [String] {
        let lines = services.flatMap { $0.task?.program?.environment ?? [] }
        let plain = lines.filter { line in
            !CredentialWords.parts(ofVariable: line.variableName, OwnTemplate.unescaped(line.variableValue)).isEmpty
        }
        return Set(plain.map(\.variableName)).sorted()
    }

    /// The variables of a service that have a secret.
    package static func variables(using secret: String, in spec: ServiceSpec) -> [String] {
        let program = spec.task?.program ?? ProgramSpec()
        let targets = program.secrets.filter { $0.secretName == secret }.compactMap(\.target?.name)
        return program.variables.filter { _, value in targets.contains { value.contains("{{secret \"\($0)\"") } }
            .keys.sorted()
    }

    /// The variables of a service that have a secret, and whose names allow that it is a database's password.
    package static func possibleLogins(using secret: String, in spec: ServiceSpec) -> [String] {
        variables(using: secret, in: spec).filter(CredentialUse.mayBeForDatabase)
    }

    /// The key of a service under which a password is written out, if the service would need it there to work.
    package static func plainUse(of password: String, in spec: ServiceSpec) -> String? {
        let program = spec.task?.program ?? ProgramSpec()
        let check = (program.health?.test ?? []).joined(separator: " ")
        // That ping succeeds whenever the server answers.
        let texts = [
            ("command", (program.command + program.arguments).joined(separator: " ")),
            ("healthcheck", check.contains("admin") && check.contains("ping") ? "" : check),
        ]
        let key = texts.first { _, text in
            text.split { " \"'".contains($0) }.contains { $0 == "-p\(password)" }
                || CredentialWords.parts(in: text).contains { text.text(in: $0.range) == password }
        }
        let variable = program.variables.mapValues(OwnTemplate.unescaped).sorted { $0.key < $1.key }.first {
            name, value in
            CredentialWords.parts(ofVariable: name, value).contains { value.text(in: $0.range) == password }
        }
        return key?.0 ?? variable.map { "variable \($0.key)" }
    }

    package func key(of service: ServiceSpec) -> String {
        String(service.name.dropFirst(reader.context.stack.count + 1))
    }

    /// A task's variable as the files give it.
    func value(of variable: String, in service: String) -> String {
        definition.services.first { key(of: $0) == service }?.task?.program?.variables[variable] ?? ""
    }

    /// A variable's scalar, and the bytes in it before the value: in a list, those of `NAME=`.
    func writtenText(of line: String, at origin: VariableOrigin?) -> (text: WrittenText, prefix: Int) {
        guard case .stackFile(let mark)? = origin, let written = scalars[mark]?.text else {
            return (WrittenText("", becoming: line.variableValue, variables: [:]), 0)
        }
        let variables = reader.context.variables(at: mark)
        var interpolation = Interpolation(variables)
        let expanded = try? interpolation.expand(written, at: mark)
        let beginsWithName = expanded == line || expanded == line.variableName
        let isItem = expanded != line.variableValue && beginsWithName
        return (
            WrittenText(written, becoming: isItem ? line : line.variableValue, variables: variables),
            isItem ? line.variableName.utf8.count + 1 : 0
        )
    }

    // MARK: - Variables

    private mutating func examineVariable(_ line: String, of service: String, _ variables: [String: String]) {
        let name = line.variableName
        let value = line.variableValue
        let origin = reader.origins[service]?[name]
        let (text, prefix) = writtenText(of: line, at: origin)
        let substitutions = text.substitutions.filter { $0.range.lowerBound >= prefix && !$0.range.isEmpty }
            .map { (variable: $0.variable, range: $0.range.lowerBound - prefix..<$0.range.upperBound - prefix) }
        let parts = VariableParts(name: name, value: value, service: service, substitutions: substitutions, found: self)
            .all
        guard let origin else { return }
        guard !parts.isEmpty else {
            guard let reason = reasonToLeave(name, value) else { return }
            let leftover = Leftover(mark: origin.mark, subject: name, reason: reason)
            if !leftovers.contains(leftover) { leftovers.append(leftover) }
            return
        }
        guard !parts.contains(where: { StandIns.isOrphan(value.text(in: $0.range), among: standIns) }) else {
            let reason = "its value is stored only with the text that another variable has around it; set it again"
            return leftovers.append(Leftover(mark: origin.mark, subject: name, reason: reason))
        }
        let kept = value.utf8.count - parts.map(\.range.count).reduce(0, +)
        guard FileTarget.isVariableName(name), kept < Self.templateBytes else {
            return leftovers.append(
                Leftover(
                    mark: origin.mark, subject: name, reason: "a variable with this name or length can't name a secret")
            )
        }
        for part in parts {
            let source = substitutions.first { $0.range.overlaps(part.range) }?.variable
            let decoded = part.isInURL ? CredentialWords.decoded(value.text(in: part.range)) : nil
            // A variable without a value takes its value from the `.env` file.
            let isPassed = origin.isPassedOn(scalars, name)
            let location = (source ?? (isPassed ? name : nil)).flatMap { reader.variables.marks[$0] } ?? origin.mark
            var use = CredentialUse(
                service: service, span: .init(variable: name, range: part.range), decoded: decoded, location: location,
                source: source, among: variables)
            use.isWholeSource = substitutions.contains {
                CredentialWords.withoutFinalNewlines($0.range, in: value) == part.range
            }
            use.isPassedOn = isPassed
            use.isWritten = standIns[use.value] == nil && !origin.isMissingFromEnvFile
            // A server's own variable comes first, and then the server that the service names.
            let servers =
                databases.filter { $0.key == service } + databases.filter { $0.isNamed(in: variables) } + databases
            use.account = servers.lazy.compactMap { [use] in $0.account(of: use) }.first
            addUse(use)
        }
    }

    /// Why nothing is moved from a variable that the user has named, or whose name is a credential's; `nil`: nobody
    /// would expect it to be moved.
    private func reasonToLeave(_ name: String, _ value: String) -> String? {
        let isNamed = also.contains(name)
        guard isNamed || CredentialSigns.isCredential(name: name) else { return nil }
        let advice = "store it with secret create, and write '{{secret \"NAME\"}}'"
        if CredentialWords.hasStrayBraces(value) {
            return "a deploy reads the braces in its value as a template; \(advice)"
        }
        guard isNamed, !value.allSatisfy(\.isWhitespace) else { return nil }
        if value.contains("{{") { return "its value is a template that the cluster fills in" }
        return "its value looks like a path, a switch or a reference; if it is a credential, \(advice)"
    }

    private mutating func addUse(_ use: CredentialUse) {
        let new = Credential(uses: [use])
        guard
            let index = credentials.firstIndex(where: { $0.mayBeSame(as: new) && $0.uses.contains(where: use.agrees) })
        else { return credentials.append(new) }
        credentials[index].absorb(new)
    }

    // MARK: - Keys

    /// The first free one of its possible keys.
    func preferredKey(of credential: Credential) -> String {
        let keys = possibleKeys(of: credential)
        return keys.first { !takenKeys.contains($0) } ?? keys[0]
    }

    /// Its variables' names, without the stack's name, which its secret's name begins with anyway.
    func possibleKeys(of credential: Credential) -> [String] { possibleKeys(forNames: credential.names) }

    func possibleKeys(forNames names: [String]) -> [String] {
        let stem = names[0].lowercased().split(separator: "_").filter {
            !["url", "uri", "dsn"].contains($0)
        }
        let named = names.filter { also.contains($0) || CredentialSigns.isCredential(name: $0) }
        let stack = reader.context.stack.lowercased().split { $0 == "_" || $0 == "-" }
        let keys = (named.isEmpty ? [stem + ["password"]] : named.map { $0.lowercased().split(separator: "_") }).map {
            ($0.count > stack.count && $0.starts(with: stack) ? $0.dropFirst(stack.count) : $0[...]).joined(
                separator: "_")
        }
        return keys.map(validKey)
    }

    /// Frees the keys that the credentials were given at first, and takes these.
    mutating func reserveKeys(_ keys: Set<String>) { takenKeys = declaredKeys.union(keys) }

    private func validKey(like requested: String) -> String {
        let room = max(4, StoreLimits.nameBytes - reader.context.stack.utf8.count - 5)
        return String(
            decoding: requested.utf8.filter { $0.isAlphanumeric || $0 == UInt8(ascii: "_") }.prefix(room),
            as: UTF8.self
        ).split(separator: "_").joined(separator: "_")
    }

    /// A key that the file does not have, and that leaves the secret a valid name.
    package mutating func freeKey(like requested: String) -> String {
        let stem = validKey(like: requested)
        var key = stem
        var number = 1
        while !takenKeys.insert(key).inserted {
            number += 1
            key = "\(stem)_\(number)"
        }
        return key
    }

    // MARK: - Everything else

    /// Finds the credentials in commands, checks, labels and options, which are not templates.
    private mutating func examineOtherKeys(_ merged: YAMLNode) {
        var previous = (path: [String](), text: "")
        merged.forEachScalar { node, path in
            let text = node.text ?? ""
            defer { previous = (path, text) }
            guard let top = path.first, !top.hasPrefix("x-"), top != "secrets", path.count > 2,
                !["environment", "build", "secrets"].contains(path[2])
            else { return }
            let written = WrittenText(
                scalars[node.mark]?.text ?? "", becoming: text, variables: reader.context.variables)
            let isOption = previous.path == path && previous.text.hasPrefix("--") && !previous.text.contains("=")
            let isNamed =
                path.count > 3 && CredentialSigns.isCredential(name: path[path.count - 1])
                && CredentialSigns.mayBeCredential(text)
            let hasVariable = written.substitutions.contains {
                CredentialSigns.isCredential(name: $0.variable)
                    && CredentialSigns.mayBeCredential(text.text(in: $0.range))
            }
            guard
                isNamed || hasVariable
                    || !CredentialWords.parts(in: isOption ? "\(previous.text) \(text)" : text).isEmpty
            else { return }
            let isCommand = ["command", "entrypoint", "healthcheck"].contains(path[2])
            let reason =
                isCommand
                ? "a command can't name a secret; give the service one with x-env, and write sh -c 'exec PROGRAM \"$$NAME\"'"
                : top == "configs"
                    ? "make the config a template: template_driver: golang, and {{secret \"NAME\"}}"
                    : "only variables and files can come from secrets"
            let subject = path.prefix(path[2] == "deploy" ? 4 : 3).joined(separator: ".")
            let leftover = Leftover(mark: node.mark, subject: subject, reason: reason)
            if !leftovers.contains(where: { $0.mark.line == node.mark.line && $0.subject == leftover.subject }) {
                leftovers.append(leftover)
            }
        }
    }
}

extension VariableOrigin {
    var mark: Mark {
        switch self {
        case .stackFile(let mark), .envFile(let mark), .missingFromEnvFile(let mark): mark
        }
    }

    var isMissingFromEnvFile: Bool { if case .missingFromEnvFile = self { true } else { false } }

    /// Whether the stack file has only the variable's name.
    func isPassedOn(_ scalars: [Mark: YAMLNode], _ name: String) -> Bool {
        guard case .stackFile(let mark) = self, case .scalar(let scalar)? = scalars[mark]?.content else { return false }
        return scalar.isNull || scalar.text == name
    }
}

extension YAMLNode {
    /// - Parameter body: gets the keys that lead to each scalar; an item has the path of its list.
    func forEachScalar(below path: [String] = [], _ body: (YAMLNode, [String]) -> Void) {
        switch content {
        case .scalar: body(self, path)
        case .sequence(let items): for item in items { item.forEachScalar(below: path, body) }
        case .mapping(let mapping):
            for pair in mapping.pairs { pair.value.forEachScalar(below: path + [pair.key], body) }
        }
    }
}

extension String {
    func text(in range: Range<Int>) -> String {
        String(decoding: utf8.dropFirst(range.lowerBound).prefix(range.count), as: UTF8.self)
    }

    /// `nil`: the text has another start or end, or nothing between them.
    func bytes(after start: ArraySlice<UInt8>, before end: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
        let all = Array(utf8)
        guard all.count > start.count + end.count, all.starts(with: start), all.suffix(end.count) == end else {
            return nil
        }
        return all.dropFirst(start.count).dropLast(end.count)
    }
}

extension Array where Element: Hashable {
    package var withoutRepeats: [Element] {
        var seen: Set<Element> = []
        return filter { seen.insert($0).inserted }
    }
}
