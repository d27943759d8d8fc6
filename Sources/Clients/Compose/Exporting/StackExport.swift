import Bytes
import Meanings
import Model
import Text

/// What Compose needs to run a project's own files with the values that the cluster has now.
///
/// A value goes into `.env` under the name that it came from. The files are then read again with those variables, and an
/// override gives each variable that still differs its value: a literal, a line of an `env_file`, or one source that has
/// become two secrets. A client with a rotating login returns to its fixed user, with that user's present password.
package struct StackExport {
    /// Returns the present value of the secret with a name; `nil`: there is none.
    package typealias Values = (String) throws(Failure) -> SecretBox?

    package static let variablesName = ".env"
    package static let overrideName = "compose.override.yml"

    /// By their paths in the export's folder.
    package internal(set) var mountedFiles: [(path: String, content: SecretBox)] = []
    /// What Compose will not do as the cluster did.
    package internal(set) var notes: [String] = []
    package private(set) var variables: [String: String] = [:]
    /// By the keys of the services, and the names of their variables.
    var overrides: [String: [String: String]] = [:]
    /// The paths of the files that replace declarations, by `secrets` or `configs`, and their keys.
    var declarations: [String: [String: String]] = [:]
    let found: StackCredentials
    let values: Values
    private let folder: String

    /// - Parameter folder: the absolute path that the export will have.
    package init(_ given: StackCredentials, into folder: String, values: @escaping Values) throws(Failure) {
        var found = given
        let stack = found.reader.context.stack
        func text(of key: String) throws(Failure) -> String {
            let name = SecuredStack.secretName(key, in: stack)
            return try Self.text(of: values(name), named: "secret \(name)")
        }
        let reuse = try SecretReuse(found.credentials, in: &found) { value, key throws(Failure) in
            try text(of: key).utf8.elementsEqual(value.utf8)
        }
        self.found = found
        self.folder = folder
        self.values = values
        var filled: [Filled] = []
        for credential in reuse.credentials where reuse.reused.contains(credential.key) {
            let value = try text(of: credential.key)
            for use in credential.uses {
                let isEncoded = use.isEncoded || found.earlier.action(for: use, in: found)?.isEncoded == true
                filled.append(Filled(use: use, value: value, text: isEncoded ? Percent.encoded(value) : value))
            }
        }
        chooseVariables(filled)
        for key in found.earlier.storedKeys.subtracting(reuse.reused).sorted() { try keepUnclaimed(key) }
        let composed = try readWithVariables()
        for spec in composed.services { try overrideVariables(of: spec, filled) }
        try exportItems(of: composed)
    }

    /// As a variable has it.
    static func text(of value: SecretBox?, named name: String) throws(Failure) -> String {
        guard let value else { throw Failure(.notFound, "the backup has no value of \(name.printable)") }
        guard let text = unsafe value.withoutFinalNewline.borrow({ unsafe String(validating: $0, as: UTF8.self) })
        else { throw Failure(.invalid, "\(name.printable) is not text, so Compose can't put it into a variable") }
        return text
    }

    // MARK: - Variables

    private struct Filled {
        let use: CredentialUse
        let value: String
        /// The value in the spelling that the variable has.
        let text: String
    }

    private mutating func chooseVariables(_ filled: [Filled]) {
        let given = found.reader.context.variables
        for name in found.reader.variables.marks.keys { variables[name] = given[name] }
        // A file may demand a variable whose value is stored only as part of an overridden one.
        for (name, value) in given where StandIns.hasStandIn(value) { variables[name] = "overridden" }
        // A database's own variable comes last, and wins: a health check or a dump is most likely to need that.
        for each in filled.filter({ !$0.use.isServersOwn }) + filled.filter(\.use.isServersOwn) {
            guard let name = each.use.isPassedOn ? each.use.span.variable : each.use.source, let old = given[name]
            else { continue }
            if each.use.isWholeSource {
                variables[name] =
                    each.text + String(repeating: "\n", count: old.utf8.reversed().prefix { $0 == 0x0a }.count)
            } else if let inner = Self.source(in: each.text, whichWas: old, in: each.use.value) {
                variables[name] = inner
            }
        }
    }

    /// A stored value that no variable is known to have, as after `stack rm`, must not be left behind.
    private mutating func keepUnclaimed(_ key: String) throws(Failure) {
        let name = SecuredStack.secretName(key, in: found.reader.context.stack)
        guard let value = try values(name) else { return }
        let unset = (found.earlier.sources[key] ?? []).filter { variables[$0, default: ""].isEmpty }
        for source in unset { variables[source] = try Self.text(of: value, named: "secret \(name)") }
        guard unset.isEmpty else { return }
        mountedFiles.append(("secrets/\(name)", value))
        notes.append("no variable of the files gets secret \(name); its value is in secrets/\(name)")
    }

    /// `new` without the text that `old` has around `source`; `nil`: it lacks that text.
    private static func source(in new: String, whichWas source: String, in old: String) -> String? {
        let bytes = Array(old.utf8)
        guard let range = bytes.firstRange(of: Array(source.utf8)) else { return nil }
        return new.bytes(after: bytes[..<range.lowerBound], before: bytes[range.upperBound...])
            .map { String(decoding: $0, as: UTF8.self) }
    }

    /// The files as Compose will read them.
    private func readWithVariables() throws(Failure) -> StackDefinition {
        do throws(StackProblems) {
            var reader = try found.reader.renewed { context in
                context.envFileDefaults = [:]
                context.variables.merge(variables) { _, exported in exported }
            }
            return try reader.readStack(found.files)
        } catch {
            let lines = error.problems.map { "\($0.mark): \($0.message)" }
            throw Failure(
                .invalid, "the files can't be read with the stored values", why: lines.joined(separator: "; "))
        }
    }

    private mutating func overrideVariables(of composed: ServiceSpec, _ all: [Filled]) throws(Failure) {
        let service = found.key(of: composed)
        let filled = all.filter { $0.use.service == service }
        let got = composed.task?.program?.variables ?? [:]
        var wanted = savedLoginOverrides(of: composed, filled).filter { got[$0.key] == nil }
        for (name, parts) in Dictionary(grouping: filled, by: \.use.span.variable) {
            var bytes = Array(found.value(of: name, in: service).utf8)
            for part in parts.sorted(by: { $0.use.span.range.lowerBound > $1.use.span.range.lowerBound }) {
                bytes.replaceSubrange(part.use.span.range, with: part.text.utf8)
            }
            wanted[name] = String(decoding: bytes, as: UTF8.self)
        }
        try wanted.merge(variablesFromSecrets(of: composed)) { moved, _ in moved }
        for (name, value) in wanted where got[name]?.utf8.elementsEqual(value.utf8) != true {
            overrides[service, default: [:]][name] = value
        }
    }

    /// The login that such an image has saved may have ended, so it keeps the variables that take precedence.
    private func savedLoginOverrides(of spec: ServiceSpec, _ filled: [Filled]) -> [String: String] {
        let login = filled.first {
            found.earlier.action(for: $0.use, in: found).map(\.key).map(found.earlier.isLogin) == true
        }
        guard let names = SavingImage(spec)?.overrides, let login, let user = login.use.user?.name else { return [:] }
        return [names.user: user, names.password: login.value]
    }

    // MARK: - Texts

    package var variablesText: String {
        variables.sorted { $0.key < $1.key }.map { "\($0.key)=\(Self.variableText($0.value))\n" }.joined()
    }

    private static func variableText(_ value: String) -> String {
        guard !value.utf8.allSatisfy({ $0.isAlphanumeric || "_-.,:/@+=".utf8.contains($0) }) else { return value }
        let escapes: [Unicode.Scalar: String] = ["\\": "\\\\", "\"": "\\\"", "$": "\\$", "\n": "\\n", "\r": "\\r"]
        return "\"" + value.unicodeScalars.map { escapes[$0] ?? String($0) }.joined() + "\""
    }

    /// `nil`: the project needs no override.
    package var overrideText: String? {
        func scalar(_ text: String) -> String { YAMLEditor.quoted(Interpolation.escape(text)) }
        var lines = overrides.isEmpty ? [] : ["services:"]
        for (service, variables) in overrides.sorted(by: { $0.key < $1.key }) {
            lines += ["  \(YAMLEditor.quoted(service)):", "    environment:"]
            lines += variables.sorted { $0.key < $1.key }.map {
                "      \(YAMLEditor.quoted($0.key)): \(scalar($0.value))"
            }
        }
        for (kind, paths) in declarations.sorted(by: { $0.key < $1.key }) {
            lines.append("\(kind):")
            lines += paths.sorted { $0.key < $1.key }.map {
                "  \(YAMLEditor.quoted($0.key)): !override {file: \(scalar("\(folder)/\($0.value)"))}"
            }
        }
        return lines.isEmpty ? nil : lines.joined(separator: "\n") + "\n"
    }
}
