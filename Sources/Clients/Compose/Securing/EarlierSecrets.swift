import DriverContract
import Meanings
import Model
import Wire

/// What an earlier run of `stack secure` has given a stack: its stored values, its rotating logins, and the variables that
/// have them.
///
/// A value says nothing about its secret, since the stored one may have been replaced. So a credential is recognised by
/// the service and the variable that get it.
package struct EarlierSecrets {
    /// A `{{secret "KEY"}}` in a variable.
    struct Action {
        let key: String
        let isEncoded: Bool
        /// In UTF-8.
        let range: Range<Int>
    }

    private struct Login {
        let server: String
        let schedule: String
        /// The user for whom it logs in, if its driver's options say so.
        let role: String?
        /// The keys of its set's members, which have the user's name.
        let members: [String]
    }

    private static let sourcesLabel = "conclave.sources"

    /// The keys of the values that the cluster has from `stack secure`.
    private(set) var storedKeys: Set<String> = []
    /// The project's variables whose bytes a stored value has with no text around them, where that is known.
    private(set) var sources: [String: [String]] = [:]
    /// The keys, in lowercase, that would give a new secret the name of an existing one.
    private(set) var occupiedKeys: Set<String> = []
    /// The variables that have only such secrets and logins, by the keys of their services.
    private(set) var templates: [String: [String: String]] = [:]
    private var logins: [String: Login] = [:]
    private var servers: [String: DatabaseServer] = [:]

    /// Before the first run.
    package init() {}

    /// - Parameters:
    ///   - secrets: those of the cluster whose names begin with the stack's.
    ///   - running: the stack's services.
    ///   - lastFiles: the last secure files, which count for the variables that no running service has from a secret.
    ///   - files: the project's own.
    package init(
        secrets: [Secret], running: [ServiceSpec], lastFiles: [StackReader.File], files: [StackReader.File],
        _ reader: StackReader
    ) {
        let stack = reader.context.stack
        let declared = StackReader.declaredSecretKeys(in: files)
        func key(ofName name: String) -> String? {
            guard name.hasPrefix(stack + "_") else { return nil }
            let key = String(name.dropFirst(stack.count + 1))
            return declared.contains(key) ? nil : key
        }
        occupiedKeys = Set(secrets.map { $0.name.dropFirst(stack.count + 1).lowercased() })
        let own = secrets.filter { $0.spec?.labels[StackLabel.namespace] == stack }
        storedKeys = Set(own.filter { !$0.isObtained && $0.isLabelledAsKept }.compactMap { key(ofName: $0.name) })
        for secret in own {
            guard let key = key(ofName: secret.name), let names = secret.spec?.labels[Self.sourcesLabel] else {
                continue
            }
            sources[key] = names.split(separator: ",").map(String.init)
        }

        let last = lastFiles.isEmpty ? nil : reader.readEveryProfile(lastFiles)
        let driven =
            (last?.secrets ?? []).map { ($0.name, $0.driver, $0.rotation) }
            + own.map { ($0.name, $0.spec?.driver, $0.spec?.rotation) }
        for case (let name, let driver?, let rotation?) in driven {
            guard let login = key(ofName: name), let server = driver.options["host"],
                DatabaseServer.Kind(rawValue: driver.name) != nil
            else { continue }
            let members = rotation.memberNames.compactMap(key)
            logins[login] = Login(
                server: server, schedule: rotation.schedule, role: driver.options["role"], members: members)
        }
        for spec in (last?.services ?? []) + running {
            addService(spec, key: String(spec.name.dropFirst(stack.count + 1)), of: stack)
        }
        followRenames(in: files, reader, from: (last?.services ?? []) + running)
        let used = usedKeys
        logins = logins.filter { used.contains($0.key) }
    }

    /// The spec of a new credential's secret. It belongs to the stack, so that a later stack file may generate or fetch its
    /// value. It is also marked to survive `stack rm`, since the user is about to delete the only other copy.
    package static func spec(for credential: StackCredentials.Credential, in stack: String) -> SecretSpec {
        var spec = SecretSpec { $0.name = SecuredStack.secretName(credential.key, in: stack) }
        spec.labels[StackLabel.namespace] = stack
        spec.labels[KeptSecret.label] = KeptSecret.external.rawValue
        if !credential.sources.isEmpty { spec.labels[sourcesLabel] = credential.sources.joined(separator: ",") }
        return spec
    }

    private mutating func addService(_ spec: ServiceSpec, key service: String, of stack: String) {
        let program = spec.task?.program ?? ProgramSpec()
        let names = Set(program.secrets.map(\.secretName))
        let known = storedKeys.union(logins.keys).union(logins.values.flatMap(\.members))
        for (name, text) in program.variables {
            let keys = Self.actions(in: text).map(\.key)
            let isSecured = keys.allSatisfy {
                known.contains($0) && names.contains(SecuredStack.secretName($0, in: stack))
            }
            if isSecured, !keys.isEmpty { templates[service, default: [:]][name] = text }
        }
        servers[service] = StackDatabase(spec, key: service)?.server
    }

    /// A new service takes over the variables of one that the files no longer have, if it has the same image, or
    /// variables of the same names. Otherwise a password that has left `.env` would arrive empty.
    private mutating func followRenames(in files: [StackReader.File], _ unused: StackReader, from specs: [ServiceSpec])
    {
        var reader = try? unused.renewed()
        let services = (try? reader?.merged(files, interpolates: false))?["services"]?.pairs ?? []
        let keyed = specs.map { (key: String($0.name.dropFirst(unused.context.stack.count + 1)), spec: $0) }
        let gone = keyed.filter { old in !services.contains { $0.key == old.key } }
        for new in services where !keyed.contains(where: { $0.key == new.key }) {
            let written = StandIns.environment(of: new.value)
            for old in gone {
                let isSameImage = old.spec.task?.container.map { $0.image == new.value["image"]?.text } == true
                for (name, template) in templates[old.key] ?? [:] where isSameImage || written[name] != nil {
                    templates[new.key, default: [:]][name] = template
                }
            }
        }
    }

    // MARK: - Variables

    /// The keys of the secrets that some variable has.
    var usedKeys: Set<String> { Set(templates.values.flatMap(\.values).flatMap(Self.actions).map(\.key)) }

    static func actions(in template: String) -> [Action] {
        let bytes = Array(template.utf8)
        let opening = Array("{{secret \"".utf8)
        return bytes.ranges(of: opening).compactMap { start in
            guard let end = bytes[start.upperBound...].firstRange(of: Array("}}".utf8)) else { return nil }
            let inner = bytes[start.upperBound..<end.lowerBound]
            let key = inner.prefix { $0 != UInt8(ascii: "\"") }
            return Action(
                key: String(decoding: key, as: UTF8.self),
                isEncoded: inner.dropFirst(key.count).elementsEqual("\" | url".utf8),
                range: start.lowerBound..<end.upperBound)
        }
    }

    /// A template's actions, each with the range that it would stand for in `value`; `nil`: the text around them differs.
    static func actions(in template: String, fittedTo value: String) -> [Action]? {
        // A task's variable loses one final newline.
        let written = Array(template.utf8).dropLast(template.utf8.last == 0x0a ? 1 : 0)
        let actions = actions(in: template)
        guard let first = actions.first, let last = actions.last else { return nil }
        let start = written[..<first.range.lowerBound]
        let end = written[last.range.upperBound...]
        guard var rest = value.bytes(after: start, before: end) else { return nil }
        var fitted: [Action] = []
        for (action, next) in zip(actions, actions.dropFirst()) {
            let text = written[action.range.upperBound..<next.range.lowerBound]
            guard !text.isEmpty, let between = rest.dropFirst().dropLast().firstRange(of: text) else { return nil }
            fitted.append(
                Action(key: action.key, isEncoded: action.isEncoded, range: rest.startIndex..<between.lowerBound))
            rest = rest[between.upperBound...]
        }
        return fitted + [Action(key: last.key, isEncoded: last.isEncoded, range: rest.indices)]
    }

    /// A template's actions, without those for users' names.
    func passwords(in template: String) -> [Action] {
        Self.actions(in: template).filter { userName(behind: $0.key) == nil }
    }

    /// The action that stood where a variable now has a credential.
    func action(for use: CredentialUse, in found: StackCredentials) -> Action? {
        guard let template = templates[use.service]?[use.span.variable] else { return nil }
        let passwords = passwords(in: template)
        let starts = found.credentials.flatMap(\.uses)
            .filter { $0.service == use.service && $0.span.variable == use.span.variable }
            .map(\.span.range.lowerBound)
        // With another number of credentials, only a source tells which is which.
        guard starts.count == passwords.count else {
            return passwords.first { use.isWholeSource && sources[$0.key]?.contains(use.source ?? "") == true }
        }
        return passwords[starts.count { $0 < use.span.range.lowerBound }]
    }

    /// The key of the stored value that belongs to a use. For a rotating login, that is the password which it has replaced.
    func storedKey(for use: CredentialUse, in found: StackCredentials) -> String? {
        guard let key = action(for: use, in: found)?.key else { return nil }
        guard let login = logins[key] else { return storedKeys.contains(key) ? key : nil }
        guard let account = servers[login.server]?.accounts.first(where: { $0.user == use.user?.name }) else {
            // No variable need have the password of a user that an init script creates.
            return found.possibleKeys(of: StackCredentials.Credential(uses: [use])).first(where: storedKeys.contains)
        }
        let template = templates[login.server]?[account.variable] ?? ""
        return Self.actions(in: template).map(\.key).first(where: storedKeys.contains)
    }

    /// Whether a variable that has this credential has had a secret before.
    package func hasMoved(_ credential: StackCredentials.Credential, in found: StackCredentials) -> Bool {
        credential.uses.contains { storedKey(for: $0, in: found) != nil }
    }

    // MARK: - Logins

    /// The schedule on which the stack's logins rotate; `nil`: it has none.
    package var schedule: String? {
        logins.sorted { $0.key < $1.key }.map(\.value.schedule).first { !$0.isEmpty }
    }

    func isLogin(_ key: String) -> Bool { logins[key] != nil }

    func hasLogin(_ service: String) -> Bool {
        (templates[service] ?? [:]).values.flatMap(Self.actions).contains { isLogin($0.key) }
    }

    /// The key of the rotating login that an account's clients have had; else a proposed one that no other account has.
    func loginKey(for uses: [CredentialUse], orOneOf proposed: [String], in found: StackCredentials) -> String {
        func keys(of uses: [CredentialUse]) -> [String] {
            uses.compactMap { action(for: $0, in: found)?.key }.filter(isLogin)
        }
        let claimed = keys(of: found.credentials.flatMap(\.uses))
        return keys(of: uses).first ?? proposed.first { !claimed.contains($0) } ?? proposed[0]
    }

    /// The fixed user whose name a login's member has replaced; `nil`: the key is not a member's.
    func userName(behind member: String) -> String? {
        guard let (key, login) = logins.first(where: { $0.value.members.contains(member) }) else { return nil }
        let users = (servers[login.server]?.accounts ?? []).map(\.user)
        return login.role ?? users.first { key.hasSuffix("\($0.lowercased())_login") } ?? users.first ?? ""
    }
}

extension StackReader {
    /// The stack with the services of every profile or, if one of those is refused, of the active ones.
    func readEveryProfile(_ files: [File]) -> StackDefinition? {
        var all = try? renewed { $0.profiles = ["*"] }
        var active = try? renewed()
        return (try? all?.readStack(files)) ?? (try? active?.readStack(files))
    }

    /// The keys under the top-level `secrets` of these files themselves.
    package static func declaredSecretKeys(in files: [File]) -> Set<String> {
        let roots = files.flatMap(\.documents)
        return Set(roots.flatMap { $0["secrets"]?.pairs ?? [] }.map(\.key))
    }
}
