import Bytes
import Cryptography
import Identity
import Model
import Platform
import Wire

// MARK: - Users who try for each other's values

extension ClusterSimulation {
    private static let stacks = ["shop", "mail"]
    private static let people = ["ann", "bob", "eve"]

    /// Users send random specs over the managers' port, while an administrator changes their rights and faults happen.
    /// Each spec names its author. Whoever has a task with a canary must be in `secret who-can` (U1).
    ///
    /// Each round has new secrets, since the list also has everybody who could read one earlier.
    package func tryForCanaries(rounds: Int) throws(Failure) {
        for user in users { user.isEnding = true }
        for node in nodes { node.isOutdated = false }
        world.hasDatabases = true
        try startCluster("--team --seed \(seed) --episodes \(rounds)")
        var contexts: [UserContext] = []
        for name in Self.people { contexts.append(try addUser(name)) }
        var takings = 0
        for round in 0..<rounds {
            let secrets = (Self.stacks + ["loose"]).map { "\($0)_key\(round)" }
            for (name, stack) in zip(secrets, Self.stacks + [""]) {
                let spec = SecretSpec {
                    ($0.name, $0.labels) = (name, stack.isEmpty ? [:] : [StackLabel.namespace: stack])
                }
                let value = SecretBox(SecretBytes(copying: Bytes(utf8: "canary of \(name)")))
                try awaitReply(managers[0], .putSecret(PutSecret { ($0.spec, $0.value) = (spec, value) }))
            }
            if round % 2 == 1 { planFault() }
            for step in 0..<24 {
                // Both are under way at once, so that a right may end between the leader's decision and the entry.
                if step % 2 == 0 { sendRequest(randomChangeOfRights(secrets), to: world.pick(managers)) { _ in } }
                sendSpec(named: "r\(round)n\(world.below(8))", with: secrets, as: world.pick(contexts))
                try advanceSeconds(world.pick([0, 0, 1]))
            }
            heal()
            try advanceSeconds(15)
            for secret in secrets { takings += try checkReaders(of: secret) }
        }
        noteInStory("\(takings) canaries were taken")
        acknowledged += takings
    }

    private func addUser(_ name: String) throws(Failure) -> UserContext {
        guard case .status(let status)? = try awaitReply(managers[0], .getStatus(GetStatus())).result,
            var context = UserContext(of: status, for: name)
        else { throw failure("the status has no root") }
        let secret = SecretBox(Random.secret(32, from: &world.random))
        context.secret = secret
        let change = ChangeUser {
            ($0.name, $0.creates, $0.permitsAdded) = (name, true, [Permit(.deploy, on: world.pick(Self.stacks))])
            $0.key = UserKey { $0.key = AgreementKey(secret: secret).publicKey.bytes }
        }
        try awaitReply(managers[0], .changeUser(change))
        return context
    }

    private func randomChangeOfRights(_ secrets: [String]) -> Operation {
        let (stack, isAdded) = (world.pick(Self.stacks), world.below(2) == 0)
        guard world.below(3) > 0 else {
            let allowances = [Allowance(.secret, world.pick(secrets))]
            return .changeAllowances(
                ChangeAllowances {
                    ($0.stack, $0.added, $0.removed) = (stack, isAdded ? allowances : [], isAdded ? [] : allowances)
                })
        }
        let permits = [Permit(world.pick([.operate, .deploy, .deploy]), on: stack)]
        return .changeUser(
            ChangeUser {
                ($0.name, $0.permitsAdded, $0.permitsRemoved) = (
                    world.pick(Self.people), isAdded ? permits : [], isAdded ? [] : permits
                )
            })
    }

    private func sendSpec(named name: String, with secrets: [String], as user: UserContext) {
        guard let process = world.pick(nodes).clientProcess() else { return }
        let (stack, secret) = (world.pick(Self.stacks), world.pick(secrets))
        var program = ProgramSpec { $0.environment = ["BY=\(user.user)"] }
        program.secrets = [SecretReference { ($0.secretName, $0.target) = (secret, FileTarget { $0.name = "key" }) }]
        var spec = ServiceSpec { ($0.name, $0.labels) = ("\(stack)_\(name)", [StackLabel.namespace: stack]) }
        spec.replicated = ReplicatedMode { $0.replicas = 1 }
        spec.task = TaskSpec { ($0.program, $0.container) = (program, ContainerSpec { $0.image = "app" }) }
        spec.task?.networks = [NetworkAttachment { $0.network = "none" }]
        var request = Request { $0.id = RequestID(random: &world.random) }
        request.operation =
            world.below(3) > 0
            ? .putService(PutService { $0.spec = spec })
            : .replaceService(ReplaceService { ($0.reference, $0.spec) = (spec.name, spec) })
        _ = SimulatedClient(process, as: user, request) { [self] answer in
            let outcome = if case .failure(let refusal) = answer { refusal.message } else { "done" }
            noteInStory("\(user.user) tries for \(secret) in \(spec.name): \(outcome)")
        }
    }

    /// - Returns: the number of users who have the secret's canary.
    private func checkReaders(of secret: String) throws(Failure) -> Int {
        let canary = Array("canary of \(secret)".utf8)
        let takers = nodes.flatMap { node in
            node.host.programs.values.filter { node.host.shown[$0.launch.task]?["key"] == canary }
                .compactMap { $0.launch.spec.program?.environment.first { $0.hasPrefix("BY=") }?.dropFirst(3) }
        }
        guard
            case .readers(let list)? = try awaitReply(managers[0], .listReaders(ListReaders { $0.secret = secret }))
                .result
        else { throw failure("there is no list of readers") }
        if let taker = takers.sorted().first(where: { name in !list.readers.contains { $0.name == name } }) {
            throw failure("U1: \(taker) has the value of \(secret), and who-can does not say so")
        }
        return Set(takers).count
    }
}
