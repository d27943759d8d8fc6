import Model
import Node
import Store
import Wire

// A signing key must change without a moment in which one replica refuses what another signs. Such moments hide between a
// task's start and a round's end, in a rollback, or on a node that is cut off. `SignatureChecks` looks for them whenever a
// program reads its keys.

extension ClusterSimulation {
    /// Changes a signing key at random for `seconds` of faults. Afterwards a good key must complete although the leader is
    /// killed, a refused one must be taken back, and a leaked one must vanish.
    package func rotateSigningKeys(seconds: UInt64) throws(Failure) {
        for node in nodes { node.isOutdated = false }
        let checks = SignatureChecks(self)
        world.behaviour = checks
        try startDaemons("--signing-keys --seed \(seed) --seconds \(seconds)")
        var owner = SimulatedKeyOwner(world)
        for request in owner.deploy(SimulatedKeyOwner.Manner.allCases, RolloutSpec()) {
            try awaitReply(managers[0], request)
        }
        try awaitOnlyKey(owner.newest, checks)
        planFault()
        let end = world.now + seconds * 1_000_000
        while world.now < end {
            sendInOrder(owner.chooseRequests()[...])
            try advanceSeconds(world.pick([1, 1, 2, 5]))
        }
        heal()
        // Requests that the faults have held up must not arrive among the next ones.
        try advanceSeconds(35)
        try rotateKeysCalmly(&owner, checks)
    }

    private func rotateKeysCalmly(_ owner: inout SimulatedKeyOwner, _ checks: SignatureChecks) throws(Failure) {
        var rollout = RolloutSpec { $0.pace = UpdateConfig { $0.monitorMilliseconds = 200 } }
        rollout.overlapMilliseconds = 1000
        // A rollout that tolerated failures may have completed a late key. Verification then refuses each first round.
        if checks.running.contains(where: { $0.keys.current.hasSuffix("late") }) {
            try replaceAsLeaked(&owner, rollout, checks)
        }
        try awaitReply(managers[0], owner.update("good", rollout))
        let good = owner.newest
        try advanceSeconds(world.below(6))
        if let leader = managers.first(where: { $0.daemon?.leadership != nil }) {
            noteInStory("the leader \(leader.host.name) is killed")
            leader.kill()
            boot(leader)
        }
        try awaitOnlyKey(good, checks)
        for quality in ["early", "late"] {
            try awaitReply(managers[0], owner.update(quality, rollout))
            try advanceSeconds(1)
            try awaitOnlyKey(good, checks)
        }
        guard checks.mixedMoments > 0 else { throw failure("no two tasks ever signed with different keys") }
        try replaceAsLeaked(&owner, rollout, checks)
    }

    private func replaceAsLeaked(_ owner: inout SimulatedKeyOwner, _ rollout: RolloutSpec, _ checks: SignatureChecks)
        throws(Failure)
    {
        checks.isStrict = false
        defer { checks.isStrict = true }
        var rollout = rollout
        rollout.leaked = true
        rollout.overlapMilliseconds = 3_600_000
        try awaitReply(managers[0], owner.update("good", rollout))
        try awaitOnlyKey(owner.newest, checks)
    }

    /// Sends each request once the one before it is answered, however that was.
    private func sendInOrder(_ requests: ArraySlice<Operation>) {
        guard let first = requests.first else { return }
        sendRequest(first, to: world.pick(managers)) { [self] _ in sendInOrder(requests.dropFirst()) }
    }

    /// Waits until no rollout is under way, and every replica has `key` under all three names.
    private func awaitOnlyKey(_ key: String, _ checks: SignatureChecks) throws(Failure) {
        func isAtRest() -> Bool {
            let store = checks.store
            let replicas = store.allServices.reduce(0) { $0 + Int($1.spec?.replicated?.replicas ?? 0) }
            let running = checks.running
            return store.activeRollouts.isEmpty && replicas > 0 && running.count == replicas
                && running.allSatisfy { $0.keys.accepted == [key] }
        }
        for _ in 0..<400 where !isAtRest() { try advanceSeconds(1) }
        guard !isAtRest() else { return }
        let accepted = checks.running.map { $0.keys.accepted.sorted() }
        throw failure("the tasks accept \(accepted) in place of \(key); \(describeOpenRollouts())")
    }
}
