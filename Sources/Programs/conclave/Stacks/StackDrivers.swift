import Compose
import DriverContract
import Meanings
import Model
import Queries
import Store
import Wire

/// Tries a stack's new and changed drivers before the deploy touches any service.
///
/// A driver is a program that supplies a secret's value, for example from Vault. If its address were mistyped, the new
/// tasks would wait for a value that never comes. So a first stage of the deploy publishes only these secrets and their
/// *seeds*, the secrets with which the drivers log in, and waits for the values. If a driver fails, or the rest of the
/// stack is refused, that stage is undone as far as possible.
///
/// A driver that needs a service of the same stack, such as its database, can't be tried first. Its secret is called
/// *ordered*: it is deployed with the rest, and the cluster runs the driver once that service is ready.
struct StackDrivers {
    /// The secrets of the first stage, each after its seeds.
    private(set) var items: [StackDefinition.Item] = []
    /// The stack's secrets before the deploy, by their names in lowercase.
    private var held: [String: Secret] = [:]
    /// The secrets among `items` whose drivers must run. The others are only their seeds.
    private var awaited: Set<String> = []
    /// The ordered secrets whose drivers must run again although their settings are unchanged, since they have no
    /// usable value.
    private(set) var repeated: Set<String> = []
    private let session: Session

    init(_ stack: String, _ definition: StackDefinition, _ session: Session) throws(Failure) {
        self.session = session
        guard definition.secrets.contains(where: { $0.source == .driver }) else { return }
        let list = ListObjects { $0.filters = [StackCommands.namespaceFilter(stack)] }
        guard case .secrets(let answer)? = try session.askDaemon(.listSecrets(list)).result else { throw .unexpected }
        for secret in answer.secrets.compactMap(\.secret) { held[secret.name.lowercased()] = secret }
        let ordered = Self.orderedSecrets(of: stack, definition, held: held)
        var seeds: Set<String> = []
        for item in definition.secrets.reversed() where item.isSent {
            guard !ordered.contains(item.name) else {
                if let old = held[item.name.lowercased()], needsRun(item), !Self.differs(item, from: old),
                    !old.isDelayedByStore
                {
                    repeated.insert(item.name)
                }
                continue
            }
            if needsRun(item) { awaited.insert(item.name) } else if !seeds.contains(item.name) { continue }
            seeds.formUnion(item.rotation?.seedNames ?? [])
            items.insert(item, at: 0)
        }
    }

    /// The secrets that can't get their values before the services are deployed, with the members of their sets.
    ///
    /// These are of three kinds. The driver, or that of one of its seeds, connects to a service of the stack. Or a
    /// fixed password becomes a rotating login with a new user's name, which the tasks of the old spec would not use. Or
    /// the secret is an identity token, which holds its service's ID.
    private static func orderedSecrets(of stack: String, _ definition: StackDefinition, held: [String: Secret] = [:])
        -> Set<String>
    {
        let services = Set(definition.services.map { $0.name.lowercased() })
        var ordered: Set<String> = []
        for item in definition.secrets where item.source == .driver {
            let names = item.driver?.options.hostNames ?? []
            let isAdopted =
                held[item.name.lowercased()].map { $0.spec?.driver == nil && item.rotation?.members["username"] != nil }
                ?? false
            if isAdopted || item.driver?.name == IdentityContract.token
                || names.contains(where: { services.contains($0) || services.contains("\(stack.lowercased())_\($0)") })
                || !ordered.isDisjoint(with: item.rotation?.seedNames ?? [])
            {
                ordered.formUnion([item.name] + (item.rotation?.memberNames ?? []))
            }
        }
        return ordered
    }

    /// Waits until every ordered secret has its value, for `--wait`. Waiting for the services is not enough, since
    /// there may be a secret that no service waits for.
    static func awaitOrderedValues(of stack: String, _ definition: StackDefinition, _ session: Session) throws(Failure)
    {
        let ordered = orderedSecrets(of: stack, definition)
        let watch = RotationWatch(session: session, outwaitsLimits: true)
        for item in definition.secrets where item.source == .driver && ordered.contains(item.name) {
            let secret = try SecretCommands.findSecret(item.name, session).secret ?? Secret()
            let state = secret[version: secret.completed].map {
                secret.hasCredential($0.number) ? $0.credential : .prepared
            }
            guard state != .prepared || secret.rotation?.asked != .zero else { continue }
            _ = try watch.awaitRun(of: item.name, failed: "secret \(item.name) got no value")
        }
    }

    /// The secrets whose drivers got their earlier settings by the rollback at `index`.
    static func restoredSecrets(of stack: String, at index: Index, _ session: Session) throws(Failure) -> [Secret] {
        let list = ListObjects { $0.filters = [StackCommands.namespaceFilter(stack)] }
        guard case .secrets(let answer)? = try session.askDaemon(.listSecrets(list)).result else { throw .unexpected }
        return answer.secrets.compactMap(\.secret).filter { $0.spec?.driver != nil && $0.meta?.specRevision == index }
    }

    /// Waits until those drivers have run with their earlier settings, and their values have reached the tasks.
    ///
    /// - Returns: the exit code.
    static func awaitRestoredValues(of secrets: [Secret], _ session: Session) throws(Failure) -> Int32 {
        for secret in secrets where secret.rotation?.isServerStopped != true {
            let failed = "secret \(secret.name) has its earlier settings, but got no value with them"
            let new = try RotationWatch(session: session, outwaitsLimits: true).awaitRun(
                of: secret.name, failed: failed)
            guard let rollout = new.rotation?.rolloutID, rollout != .none else { continue }
            let code = try RolloutWatch.followRollout(rollout, awaitsVerdicts: false, session)
            guard code == 0 else { return code }
        }
        return 0
    }

    /// Waits for the drivers' runs, once the secrets of the first stage are published.
    ///
    /// - Returns: the rollouts that the runs have begun.
    func awaitValues() throws(Failure) -> [RolloutID] {
        let watch = RotationWatch(session: session, outwaitsLimits: true)
        var rollouts: [RolloutID] = []
        do throws(Failure) {
            for item in items where awaited.contains(item.name) {
                let old = held[item.name.lowercased()]
                if let old, !Self.differs(item, from: old) { try repeatRun(of: old) }
                let new = try watch.awaitRun(of: item.name, failed: "secret \(item.name) got no value")
                if let id = new.standing?.rolloutID, old != nil, id != old?.standing?.rolloutID { rollouts.append(id) }
            }
        } catch {
            takeBackSecrets()
            throw Failure(.unspecified, error.message, why: error.why, try: error.advice)
        }
        return rollouts
    }

    /// Asks a driver with unchanged settings to run again, because its secret still has no usable value.
    ///
    /// If an outside store is delaying an earlier request, that request is still open, and is simply awaited. Otherwise
    /// the run is forced for a driver that reads a store: the pause after an earlier failure would prevent it, and the
    /// user who deploys again wants an answer now.
    private func repeatRun(of secret: Secret) throws(Failure) {
        guard !secret.isDelayedByStore else { return }
        let change = VersionChange { $0.force = secret.driverTraits.readsStore }
        try RotateCommand.askForRun(of: secret, change: change, session)
    }

    /// Undoes the first stage, after a driver has failed or the rest of the deploy was refused. New secrets are
    /// removed, and changed ones get their earlier settings back. The exceptions each get a note.
    func takeBackSecrets() {
        let kept = certificateSecrets
        for item in items.reversed() {
            let old = held[item.name.lowercased()]
            guard !kept.contains(item.name) else {
                session.printNote("secret \(item.name) stays, so that its certificate is not ordered again")
                continue
            }
            guard old == nil || awaited.contains(item.name) else { continue }
            if let old, hasNewValue(since: old) {
                session.printNote("secret \(item.name) keeps its new settings, since they produced a value")
            } else {
                RotationWatch(session: session).takeBack(item.name, to: old)
            }
        }
    }

    /// The new secrets that have requested a public certificate, with their sets and seeds. They must not be taken
    /// back: a certificate authority limits how often a certificate may be requested, and the next deploy would request
    /// it again.
    private var certificateSecrets: Set<String> {
        let new = items.filter { DriverTraits.of($0.driver?.name).placesOrders && held[$0.name.lowercased()] == nil }
        let secrets = new.compactMap { try? SecretCommands.findSecret($0.name, session).secret }
        return Set(
            secrets.filter { !$0.versions.isEmpty || $0.isRestingWithoutValue }.flatMap {
                ($0.versions.isEmpty ? [] : [$0.name]) + $0.rotationSpec.memberNames + $0.rotationSpec.seedNames
            })
    }

    /// Whether the new settings have produced a value. They must then stay, since tasks may have that value already,
    /// and only the driver that made it can renew and retire it.
    private func hasNewValue(since old: Secret) -> Bool {
        guard let new = try? SecretCommands.findSecret(old.name, session).secret else { return false }
        return new.rotation?.error.isEmpty == true && new.newest?.number != old.newest?.number
    }

    /// Whether the deploy must run a secret's driver: the secret has no usable value, or the driver has new settings.
    private func needsRun(_ item: StackDefinition.Item) -> Bool {
        guard item.source == .driver else { return false }
        guard let old = held[item.name.lowercased()], let version = old[version: old.completed] else { return true }
        let hasUnusableCredential = old.hasCredential(version.number) && version.credential != .prepared
        return Self.differs(item, from: old) || hasUnusableCredential
    }

    private static func differs(_ item: StackDefinition.Item, from old: Secret) -> Bool {
        var spec = SecretSpec {
            $0.driver = item.driver
            $0.rotation = item.rotation
        }
        spec.keepRotation(of: old)
        return Secret { $0.spec = spec }.hasOtherInputs(than: old)
    }
}
