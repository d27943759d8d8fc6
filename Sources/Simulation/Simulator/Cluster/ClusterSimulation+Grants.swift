import Bytes
import Meanings
import Model
import Node
import NodeAgent
import Raft
import Store
import Wire
import Worker

// MARK: - Grants

// The grant `told` verifies and reloads, `untold` does neither, and both leave out the last node. `moving` changes its
// nodes, and comes and goes. Each has a password of its own name. Containers also ask for a grant that never exists.

extension ClusterSimulation {
    /// Starts and stops consumers, rotates their passwords and changes their grants, under all faults; checks G1 to G4.
    @discardableResult
    package func runGrants(seconds: UInt64) throws(Failure) -> (starts: Int, reloads: Int, retirements: Int) {
        for node in nodes { node.isOutdated = false }
        for user in users { user.isEnding = true }
        let consumers = SimulatedConsumers(self)
        world.behaviour = consumers
        try startCluster("--grants --seed \(seed) --seconds \(seconds)")
        let ids = nodes.map { "\($0.daemon?.inspectedNode ?? .none)" }
        try createGrants(on: ids)
        for _ in 0..<8 { changeContainers(consumers) }
        consumers.planLooks()
        try advanceSeconds(1)
        planFault()
        for _ in 0..<seconds {
            changeContainers(consumers)
            sendRequest(randomGrantRequest(ids), to: world.pick(managers)) { _ in }
            try advanceSeconds(1)
        }
        heal()
        // Requests may still be under way.
        try advanceSeconds(15)
        consumers.containers.append(.init(name: "last", hostIndex: 1, position: GrantPosition(grant: "told")))
        try settleGrants { misplacedFolder(ids, consumers) }
        // A fault may have paused any rollout, and a newer one ends it.
        for name in SimulatedConsumers.steady + ["moving"] {
            try awaitReply(managers[0], rotationRequest(of: name, to: "good"))
        }
        try settleGrants {
            leadersStore?.activeRollouts.isEmpty == true ? misplacedFolder(ids, consumers) : "a rollout"
        }
        consumers.containers = []
        try settleGrants { consumers.validPasswords.count == 2 ? misplacedFolder(ids, consumers) : "old credentials" }
        return (consumers.starts, consumers.reloads, consumers.retirements)
    }

    private func settleGrants(_ obstacle: () -> String?) throws(Failure) {
        for _ in 0..<400 {
            guard obstacle() != nil else { return }
            try advanceSeconds(1)
        }
        throw failure("no rest: \(obstacle() ?? ""). \(describeOpenRollouts())")
    }

    // MARK: Requests

    private func createGrants(on ids: [String]) throws(Failure) {
        for name in SimulatedConsumers.steady + ["moving", "extra"] {
            var put = PutSecret { $0.value = SecretBox(text: name) }
            put.spec = SecretSpec { $0.name = name }
            put.spec?.hook = SimulatedConsumers.steady.contains(name) ? "database" : ""
            try awaitReply(managers[0], .putSecret(put))
        }
        try settleGrants { leadersStore?.activeRollouts.isEmpty == true ? nil : "the first credentials" }
        for name in SimulatedConsumers.steady + ["moving"] {
            try awaitReply(managers[0], .putService(PutService { $0.spec = randomGrant(name, ids) }))
        }
    }

    private func changeContainers(_ consumers: SimulatedConsumers) {
        if consumers.containers.count > 4 + world.below(8) {
            consumers.containers.remove(at: Int(world.below(UInt64(consumers.containers.count))))
            return
        }
        let position = GrantPosition(
            grant: world.pick(["told", "told", "untold", "moving", "moving", "absent"]),
            volume: world.pick(["", "a", "b"]))
        consumers.containers.append(
            .init(name: "c\(world.events)", hostIndex: world.pick(nodes).host.index, position: position))
    }

    private func randomGrantRequest(_ ids: [String]) -> Operation {
        let name = world.pick(["told", "told", "untold", "moving", "moving"])
        switch world.below(10) {
        case 0: return .deleteGrant(DeleteObject { $0.reference = "moving" })
        case 1, 2: return .putService(PutService { $0.spec = randomGrant("moving", ids) })
        case 3...5:
            var replace = ReplaceService { $0.reference = name }
            replace.spec = randomGrant(name, ids)
            return .replaceService(replace)
        default: return rotationRequest(of: name, to: name == "told" ? world.pick(["good", "bad"]) : "good")
        }
    }

    private func rotationRequest(of name: String, to quality: String) -> Operation {
        var replace = ReplaceSecret { $0.reference = name }
        replace.value = SecretBox(text: "\(quality) \(name) \(world.events)")
        replace.change = VersionChange { $0.note = quality }
        replace.change?.rollout = RolloutSpec { $0.canary = name == "told" ? 1 : 0 }
        replace.change?.rollout?.pace = UpdateConfig { $0.monitorMilliseconds = 300 }
        return .replaceSecret(replace)
    }

    private func randomGrant(_ name: String, _ ids: [String]) -> ServiceSpec {
        var program = ProgramSpec()
        program.secrets = ([name] + world.pick([[], ["extra"]])).map { secret in
            var reference = SecretReference { $0.secretName = secret }
            reference.target = FileTarget { $0.name = secret == name ? "password" : secret }
            return reference
        }
        if name != "untold" {
            program.reaction = Reaction { $0.verify = ["verify"] }
            program.reaction?.command = [Reaction.reloadConsumers]
        }
        var spec = ServiceSpec { $0.name = name }
        spec.global = GlobalMode()
        spec.task = TaskSpec { $0.program = program }
        spec.task?.grant = GrantSpec { $0.hold = world.pick([.unspecified, .unspecified, .always, .onDemand]) }
        spec.task?.grant?.nodes = name == "moving" ? (0..<3).map { _ in world.pick(ids) } : Array(ids.dropLast())
        return spec
    }

    // MARK: Checks

    var leadersStore: ReplicatedStore? {
        managers.first { $0.daemon?.consensus?.isLeader == true }?.daemon?.store
    }

    /// How the files on the hosts, and the answers to containers, differ from what grants and containers ask for.
    private func misplacedFolder(_ ids: [String], _ consumers: SimulatedConsumers) -> String? {
        guard let store = leadersStore else { return "there is no leader" }
        let grants = store.allServices
        if let busy = grants.first(where: { [.updating, .rollbackStarted].contains($0.updateStatus?.state) }) {
            return "the update of \(busy.name) goes on"
        }
        for (node, id) in zip(nodes, ids) {
            guard let agent = node.daemon?.agent?.agent else { return "\(node.host.name) does not run" }
            let own = grants.compactMap(\.spec).filter { $0.task?.grant?.nodes.contains(id) == true }
            let holds: [GrantHold?] = SimulatedConsumers.hasPlugin(node) ? [.always] : [.always, .unspecified]
            var wanted = Set(own.filter { holds.contains($0.task?.grant?.hold) }.map { GrantPosition(grant: $0.name) })
            for container in consumers.containers where container.hostIndex == node.host.index {
                let position = container.position
                let name = container.position.grant
                let code: FailureCode? =
                    own.contains { $0.name == name } ? nil : store.grant(named: name) == nil ? .notFound : .denied
                guard agent.refusal(of: position)?.code == code, (container.run != nil) == (code == nil) else {
                    return "a container of \(name) on \(node.host.name) has the wrong answer"
                }
                if code == nil { wanted.insert(position) }
            }
            guard node.host.shown.count == wanted.count else {
                return "G1: \(node.host.name) has \(node.host.shown.count) folders in place of \(wanted.count)"
            }
            for position in wanted.sorted() {
                let files = (store.grant(named: position.grant)?.spec?.task).files.compactMap(\.target?.name)
                guard let held = agent.task(at: position),
                    node.host.shown[held.task.id]?.keys.sorted() == files.sorted()
                else {
                    return "\(node.host.name) has other files than grant \(position.grant)"
                }
            }
        }
        return nil
    }
}
