import CommandLine
import DriverContract
import Meanings
import Model
import Text
import Wire

/// `conclave stack rm`: removes a stack's objects in an order in which nothing loses what it still needs.
///
/// The cluster refuses to remove a secret that a task uses. And a driver can *retire* a login, which means deleting it
/// from its database, only while that database runs. So each object is removed after all objects that need it: for
/// example the application first, then its rotating login, then the database, and last the database's own password.
struct StackRemoval {
    static let command: Verb = Verb(
        "rm", aliases: ["remove", "down"], "Remove stacks",
        discussion: """
            Remove stacks.

            A service is removed after the services that depend on it, and a database after its driver has retired its \
            logins. Secrets, configs and networks are removed once no task uses them. The command keeps volumes, \
            networks that another service uses, data keys, public certificates with their seeds, and each secret without a \
            driver whose value did not come from a file of the stack.

            If a service has saved a login in a file, that login stays valid and its secret is kept, so that the service \
            works after the next deploy. Pass --retire to end it anyway.

            A stopped database can't retire logins. Start its stack first, or pass --retire=false to leave them in its data.
            """,
        flags: [
            Flags.noOutput,
            .boolean("detach", "d", "Do not wait for tasks to stop; objects that they still use are not removed"),
            .boolean("retire", nil, "Retire all logins that drivers have created, also those that a service has saved"),
        ],
        arguments: [Argument("STACK", .several, offering: [.stacks])]
    ) { session throws(Failure) in
        var code: Int32 = 0
        var secretRemoved = Index.zero
        defer { session.awaitPurge(through: secretRemoved) }
        for stack in session.parsed.arguments { try StackCommands.checkStackName(stack) }
        for stack in session.parsed.arguments {
            let ended = try StackRemoval(session: session).removeStack(stack, &secretRemoved)
            if code == 0 { code = ended }
        }
        return code
    }

    /// An object of a stack that is being removed.
    struct Removable {
        let kind: String
        let name: String
        let operation: Operation
        /// The `key` of each object that this one needs, and that is therefore removed later.
        var needs: Set<String> = []
        var service: Service?
        /// Set only for a secret whose driver must retire its credentials before the secret is removed.
        var secret: Secret?
        /// Set for every secret.
        var stored: Secret?

        var key: String { "\(kind) \(name)" }
    }

    let session: Session

    /// Removes a stack's objects, and goes on if one of them fails. But if a login can't be retired, its database and
    /// what that needs are kept, so that the user can try again.
    ///
    /// - Parameter secretRemoved: raised to the last entry that removed a secret.
    /// - Returns: the exit code; failures have already been reported.
    private func removeStack(_ stack: String, _ secretRemoved: inout Index) throws(Failure) -> Int32 {
        let list = ListObjects { $0.filters = [StackCommands.namespaceFilter(stack)] }
        guard case .secrets(let own)? = try session.askDaemon(.listSecrets(list)).result,
            case .configs(let configs)? = try session.askDaemon(.listConfigs(list)).result
        else { throw .unexpected }
        let secrets = own.secrets.compactMap(\.secret)
        for (name, reason) in Self.reasonsToKeep(secrets).sorted(by: { $0.key < $1.key }) {
            let isDataKey = secrets.contains { $0.name == name && $0.traits.keepsValue }
            let advice = isDataKey ? "--force removes it" : "removes it once the stack's data is gone"
            session.printNote("Keeping secret \(name): \(reason); conclave secret rm \(advice)")
        }
        let objects = Self.removalOrder(
            try StackCommands.stackServices(stack, session), secrets, configs.configs.compactMap(\.config))
        let networks = StackNetworks(session)
        let ownNetworks = try networks.list(of: stack).compactMap(\.network)
        if objects.isEmpty, ownNetworks.isEmpty, secrets.isEmpty {
            session.printNote("Nothing found in stack: \(stack.printable)")
        }
        if let permits = try session.leaderStatus().limitingPermits,
            !permits.contains(where: { $0.role >= .deploy && $0.covers(stack) }),
            let first = objects.first
        {
            // This user may not change the stack. One request gets the cluster's refusal, instead of one for each
            // object.
            _ = try session.askDaemon(first.operation)
        }
        try checkServersRun(for: objects, of: stack)
        var limit = try nextLimit()
        var removed = [Removable]()
        var spared = Set<String>()
        var seedUsers: [String: String] = [:]
        let code = session.tryEach(objects) { (object) throws(Failure) in
            guard !spared.contains(object.key) else {
                spared.formUnion(object.needs)
                return session.printNote("Keeping \(object.key), without which a login can't be retired")
            }
            if let user = seedUsers[object.key] {
                return session.printNote("Keeping \(object.key): the driver of \(user) needs it")
            }
            let dependents = removed.filter { $0.needs.contains(object.key) }.compactMap(\.service)
            if object.service != nil, !dependents.isEmpty {
                awaitEnd(of: dependents)
                limit = try nextLimit()
            }
            // A login can be retired only while its server exists. So it gets a full wait of its own, even with
            // `--detach`, and the server stays if that fails.
            let needsServer = object.secret?.boundServices.isEmpty == false
            do throws(Failure) {
                let index = try remove(object, until: needsServer ? session.removalLimit() : limit)
                for seed in index == .zero ? object.stored?.rotationSpec.seedNames ?? [] : [] {
                    seedUsers["secret \(seed)"] = object.name
                }
                if case .deleteSecret = object.operation { secretRemoved = max(secretRemoved, index) }
            } catch {
                if needsServer { spared.formUnion(object.needs) }
                throw error
            }
            if needsServer { limit = try nextLimit() }
            if !object.needs.isEmpty { removed.append(object) }
        }
        guard spared.isEmpty else { return code }
        let last = session.tryEach(ownNetworks) { (network) throws(Failure) in
            try networks.remove(network, until: limit)
        }
        if !session.parsed.has("detach") { networks.awaitOwnEngine(toRemove: ownNetworks) }
        return code == 0 ? last : code
    }

    private var retiresLogins: Bool { !session.parsed.isGiven("retire") || session.parsed.has("retire") }

    /// Refuses, before anything is removed, if a login's database is stopped and so can't retire it. The command does
    /// not start that database, since somebody may have stopped it to work on its data.
    private func checkServersRun(for objects: [Removable], of stack: String) throws(Failure) {
        let stranded = objects.compactMap(\.secret).first { secret in
            secret.rotation?.isServerStopped == true && secret.versions.contains(where: \.isUnretired)
        }
        guard retiresLogins, let stranded else { return }
        throw Failure(
            .conflict, "stack \(stack.printable) was not removed",
            why: "the login of \(stranded.name) can't be retired while its server is stopped",
            try: "\(stranded.serverStartAdvice), then this command again; or, to leave the login valid in the "
                + "server's data: conclave stack rm --retire=false \(stack.printable)")
    }

    private func nextLimit() throws(Failure) -> ContinuousClock.Instant {
        session.parsed.has("detach") ? .now : try session.removalLimit()
    }

    /// The names of the secrets that stay after their stack is removed, each with the reason to show to the user.
    private static func reasonsToKeep(_ secrets: [Secret]) -> [String: String] {
        var reasons: [String: String] = [:]
        for secret in secrets { reasons[secret.name] = secret.reasonToKeep }
        for secret in secrets where secret.head.isEmpty && !secret.versions.isEmpty {
            if DriverTraits.of(secret.driverName).placesOrders {
                reasons[secret.name] = "its authority limits new orders, and it is renewed meanwhile"
            } else if let member = secrets.first(where: { $0.head == secret.name && $0.traits.keepsValue }) {
                reasons[secret.name] = reasons[secret.name] ?? "its set has the data key \(member.name)"
            } else if !secret.traits.keepsValue {
                continue
            }
            for seed in secrets where secret.rotationSpec.seedNames.contains(seed.name) {
                reasons[seed.name] = "the renewal of \(secret.name) needs it"
            }
        }
        return reasons
    }

    /// The objects in the order of their removal: services, then secrets, then configs, except that each object comes
    /// after all that need it. The members of a set of secrets are not listed, since they go with the set's head.
    static func removalOrder(_ services: [Service], _ secrets: [Secret], _ configs: [Config]) -> [Removable] {
        let heads = Dictionary(secrets.map { ($0.name, $0.head.isEmpty ? $0.name : $0.head) }) { first, _ in first }
        func secretKeys(_ names: [String]) -> [String] { names.compactMap { heads[$0] }.map { "secret \($0)" } }
        var left = services.map { service in
            let files = [service.spec, service.hold?.spec].flatMap { ($0?.task).references }
            let needs =
                (service.spec?.dependencies ?? []).map { "service \($0.service)" }
                + files.flatMap { $0.source.kind == "secret" ? secretKeys([$0.name]) : ["config \($0.name)"] }
            return Removable(
                kind: "service", name: service.name, operation: .deleteService(.named(service.id.description)),
                needs: Set(needs), service: service)
        }
        let kept = reasonsToKeep(secrets)
        for secret in secrets where secret.head.isEmpty && kept[secret.name] == nil {
            var object = Removable(
                kind: "secret", name: secret.name, operation: .deleteSecret(.named(secret.id.description)))
            object.stored = secret
            let servers = secret.boundServices.map { "service \($0.service)" }
            // If the server itself uses the secret, each would wait for the other. The server goes first then, and the
            // login is not retired.
            let isServersOwn = left.contains { servers.contains($0.key) && $0.needs.contains(object.key) }
            object.needs = Set(secretKeys(secret.rotationSpec.seedNames) + (isServersOwn ? [] : servers)).subtracting([
                object.key
            ])
            if secret.spec?.driver != nil, !isServersOwn { object.secret = secret }
            left.append(object)
        }
        left += configs.map {
            Removable(kind: "config", name: $0.name, operation: .deleteConfig(.named($0.id.description)))
        }
        var users: [String: [String]] = [:]
        for object in left { for key in object.needs { users[key, default: []].append(object.key) } }
        return left.ordered(key: \.key) { users[$0.key] ?? [] }
    }

    /// Waits for the tasks of removed services, so that they end while their dependencies still run.
    private func awaitEnd(of services: [Service]) {
        guard !session.parsed.has("detach") else { return }
        let request = ListTasks {
            $0.filters = [
                Filter {
                    $0.key = "name"
                    $0.values = services.map(\.name)
                }
            ]
        }
        _ = try? session.poll(firstPause: .milliseconds(10)) { (ask) throws(Failure) in
            guard case .tasks(let list)? = try ask(.listTasks(request)).result else { throw .unexpected }
            return list.tasks.contains { shown in services.contains { $0.id == shown.task?.serviceID } } ? "" : nil
        }
    }

    /// Removes an object, waiting until its last task has ended, or until `limit`.
    ///
    /// - Returns: the entry that removed the object; zero: it stays.
    private func remove(_ object: Removable, until limit: ContinuousClock.Instant) throws(Failure) -> Index {
        do throws(Failure) {
            if let secret = object.stored,
                let reason = try SecretRemoval.reasonAgainstRemoval(of: secret, until: limit, session)
            {
                // A server that goes with the stack can retire nothing afterwards.
                let losesServer = secret.boundServices.contains {
                    $0.stack == secret.spec?.labels[StackLabel.namespace]
                }
                session.printNote(
                    "Keeping \(object.key): its login stays valid, since \(reason); if that data is no longer needed: "
                        + "conclave secret rm --retire\(losesServer ? "=false" : "") \(secret.name)")
                return .zero
            }
            session.printNote("Removing \(object.key)")
            if let secret = object.secret, retiresLogins {
                try SecretRemoval.retireCredentials(of: secret, until: limit, session)
            }
            let index = try session.removeWhenUnused(object.operation, until: limit)
            if !retiresLogins {
                SecretRemoval.warnOfCredentials(of: object.secret?.versions.filter(\.isUnretired) ?? [], session)
            }
            return index
        } catch {
            guard error.code == .conflict, session.parsed.has("detach"), object.secret?.boundServices.isEmpty != false
            else { throw error }
            session.printNote("\(object.key) is in use and stays: \(error.message)")
            return .zero
        }
    }
}
