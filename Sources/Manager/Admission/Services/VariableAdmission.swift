import Applying
import Bytes
import Meanings
import Model
import SharedRules
import Store
import Text

/// Refuses a command that would give an environment variable a value which Linux can't pass to a program, because it is
/// too long or has a zero byte. The tasks would otherwise be stopped for successors that can't start.
///
/// The leader tries the command on a copy of the store, so it does not matter whether the value or the service comes
/// first, or both in one stack. It decrypts the values to measure them, so the store records nothing about them, and
/// those of earlier releases are checked too. Of two commands that are in the log at once, neither sees the other, so
/// the program that starts a task checks again.
package struct VariableAdmission {
    /// One version that a variable has or is on its way to.
    private struct Use: Hashable {
        var variable: String
        var source: Source
        var version: UInt64
    }

    private struct Measure {
        var bytes: Int
        var hasZero: Bool

        init(_ value: SecretBox) {
            bytes = value.count
            hasZero = unsafe value.borrow { unsafe $0.contains(0) }
        }
    }

    /// The variables that one use gives: one, or one for each key of a JSON document. A failure says why the value is
    /// no such document.
    private typealias Measures = Result<[(name: String, measure: Measure)], TextError>

    private let before: ReplicatedStore
    private let open: (Bytes, SecretID) -> SecretBox?
    private var measures: [Use: Measures] = [:]

    private static let advice = "give it to the task as a file"
    private static let documentAdvice =
        #"a flat JSON object such as {"DB_HOST": "db", "DB_PORT": 5432}; from a store, the driver's option field=*"#

    /// - Parameter open: opens an envelope of a secret.
    package init(_ store: ReplicatedStore, open: @escaping (Bytes, SecretID) -> SecretBox?) {
        before = store
        self.open = open
    }

    package consuming func admitCommand(_ command: Command, sealed: Bytes, at time: Timestamp) throws(Failure) {
        // A command that apply refuses is left to it, which also records the refusal.
        guard mayConcernVariables(command),
            let (after, changes) = try? before.previewing(Proposal(command, at: time), sealed: sealed)
        else { return }
        let concerned = changes.flatMap { change -> [ServiceID] in
            switch change.object {
            case .service(let id): [id]
            case .secret(let id): after.serviceIDs(using: .secret(id))
            case .config(let id): after.serviceIDs(using: .config(id))
            case .rollout(let id): (after.rollouts[id]?.steps ?? []).flatMap { after.serviceIDs(using: $0.source) }
            default: []
            }
        }
        for service in Set(concerned).sorted().compactMap(after.service) { try checkService(service, in: after) }
    }

    /// A quick test that spares most commands the trial on a copy of the store.
    private func mayConcernVariables(_ command: Command) -> Bool {
        func hasVariables(_ spec: ServiceSpec?) -> Bool { spec?.task?.program?.variableReferences.isEmpty == false }
        func isBesideVariables(_ source: Source?) -> Bool {
            source.map(before.serviceIDs(using:))?.contains { hasVariables(before.service($0)?.spec) } ?? false
        }
        switch command {
        case .createService(let create): return hasVariables(create.spec)
        case .updateService(let update): return update.rollback || hasVariables(update.spec)
        case .updateSecret(let update): return update.change?.rollback == true || isBesideVariables(.secret(update.id))
        case .updateConfig(let update): return update.change?.rollback == true || isBesideVariables(.config(update.id))
        case .rotationResult(let result):
            let set = before.secret(result.secretID).map { [$0] + before.members(of: $0) } ?? []
            return set.contains { isBesideVariables($0.source) }
        case .publishStack(let publish):
            return (before.deployments[publish.deployment]?.pieces ?? []).contains { piece in
                switch piece.content {
                case .service(let staged): hasVariables(staged.spec)
                case .secret(let staged): isBesideVariables(.secret(staged.id))
                case .config(let staged): isBesideVariables(before.config(named: staged.spec?.name ?? "")?.source)
                case .network: false
                }
            }
        default: return false
        }
    }

    private static func uses(of service: Service?, in store: ReplicatedStore) -> [Use] {
        guard let service else { return [] }
        return (service.spec?.task?.program?.variableReferences ?? []).flatMap { variable, reference -> [Use] in
            guard let object = store.versioned(reference.source) else { return [] }
            var versions = [reference.pin == 0 ? object.completed : reference.pin]
            if reference.pin == 0, let rollout = store.activeRollout(of: object), rollout.state.isForward,
                let step = rollout.steps[object.source]
            {
                versions = [step.version(deployedWith: service.id) ?? step.from, step.to]
            }
            return versions.map { Use(variable: variable, source: object.source, version: $0) }
        }
    }

    private mutating func checkService(_ service: Service, in after: ReplicatedStore) throws(Failure) {
        let old = before.service(service.id)
        let uses = Self.uses(of: service, in: after)
        guard let program = service.spec?.task?.program, !uses.isEmpty else { return }
        let known = Set(Self.uses(of: old, in: before))
        let room = Self.room(beside: program)
        guard !known.isSuperset(of: uses) || room < (old?.spec?.task?.program).map(Self.room) ?? 0 else { return }
        // A variable counts with the last of its versions, so that a smaller value is always let in.
        let last = Dictionary(uses.enumerated().map { ($1.variable, $0) }) { $1 }
        var total = 0
        for (index, use) in uses.enumerated() {
            guard let object = after.versioned(use.source) else { continue }
            func refusal(_ role: String, _ why: String, try advice: String = Self.advice) -> Failure {
                let isStored = before.versioned(use.source)?[version: use.version] != nil
                return Failure(
                    .invalid,
                    "\(isStored ? "version \(use.version)" : "the new value") of \(use.source.kind) \(object.name) "
                        + "can't be \(role) of service \(service.name)", why: why, try: advice)
            }
            let given = measures(of: use, in: object)
            if !known.contains(use), case .failure(let error) = given {
                throw refusal("the variables", "\(error)", try: Self.documentAdvice)
            }
            let isNewValueInUse = !known.contains(use) && known.contains { $0.source == use.source }
            if isNewValueInUse, isEmptyDocument(use, in: object) {
                throw refusal(
                    "the variables", "it is empty, and would take every variable away",
                    try: "a document with keys; or remove the document from the service")
            }
            for (name, measure) in (try? given.get()) ?? [] {
                let role = "the variable \(name)"
                let most = LaunchLimits.wordBytes - name.utf8.count - 1
                if !known.contains(use), measure.hasZero {
                    throw refusal(
                        role, "it has a zero byte, which would end the variable",
                        try: "encode it in base64, or \(Self.advice)")
                }
                if !known.contains(use), measure.bytes > most {
                    throw refusal(role, "it is longer than the \(most) bytes that Linux allows this variable")
                }
                if last[use.variable] == index { total += LaunchRules.stackBytes(of: [name]) + 1 + measure.bytes }
                guard total <= room else {
                    throw refusal(
                        role, "the service's variables from secrets and configs would have more than \(room) bytes")
                }
            }
        }
    }

    /// The bytes that are left for variables from secrets and configs, beside the program's own variables and
    /// arguments.
    private static func room(beside program: ProgramSpec) -> Int {
        let taken = LaunchRules.stackBytes(of: program.environment + program.command + program.arguments)
        return min(LaunchLimits.hiddenVariablesBytes, max(0, LaunchRules.executionRoom(of: program) - taken))
    }

    private mutating func measures(of use: Use, in object: any Versioned) -> Measures {
        if let known = measures[use] { return known }
        guard let version = object[version: use.version], let value = value(of: version, in: use.source) else {
            return .success([])
        }
        let found = Measures { () throws(TextError) in
            guard use.variable == FileTarget.everyKey else {
                return [(use.variable, Measure(value.withoutFinalNewline))]
            }
            // Only its node can fill in a template.
            guard version.template == nil else { return [] }
            return try FlatDocument(value).members.filter { FileTarget.isVariableKey($0.name) }
                .map { ($0.name, Measure($0.value)) }
        }
        measures[use] = found
        return found
    }

    private func isEmptyDocument(_ use: Use, in object: any Versioned) -> Bool {
        guard use.variable == FileTarget.everyKey, let version = object[version: use.version],
            let value = value(of: version, in: use.source)
        else { return false }
        return (try? FlatDocument(value))?.members.isEmpty == true
    }

    private func value(of version: StoredVersion, in source: Source) -> SecretBox? {
        switch source {
        case .secret(let id): open(version.sealed, id)
        case .config: SecretBox(SecretBytes(copying: version.data))
        }
    }
}
