import Bytes
import Managing
import Model
import Node
import Store
import Wire

// MARK: - What a person is told

extension ClusterSimulation {
    /// Deploys, rotates, drains and reboots in a sound cluster of three managers, which must send nothing but heartbeats.
    ///
    /// - Returns: the number of rounds, each of which has all four.
    @discardableResult
    package func stayQuiet(minutes: UInt64) throws(Failure) -> Int {
        let receiver = try startWithReceiver("--quiet --seed \(seed) --minutes \(minutes)")
        let end = world.now + minutes * 60_000_000
        var rounds = 0
        while world.now < end {
            rounds += 1
            try deploy(SoundStack(release: rounds).specs)
            try rotateSoundSecret()
            for availability in [Availability.drain, .active] {
                try setAvailability(availability, of: workers[0])
                try advanceSeconds(15)
            }
            try reboot(nodes[rounds % nodes.count])
            if let message = receiver.messages.first { throw failure("a sound cluster has sent a message: \(message)") }
        }
        let times = receiver.heartbeats + [world.now / 1_000_000]
        guard let gap = zip(times, times.dropFirst()).map({ $1 - $0 }).max(), gap < 330 else {
            throw failure("the heartbeats have a gap; they came in the seconds \(receiver.heartbeats)")
        }
        return rounds
    }

    /// Lets the chat fail during an outage, also across a change of leader. The monitor must miss its heartbeats until the
    /// chat has got the message.
    package func loseMessages() throws(Failure) {
        let receiver = try startWithReceiver("--lost-messages --seed \(seed)")
        receiver.refusesMessages = true
        var spec = SoundStack(release: 1).common("nowhere")
        spec.task?.placement = Placement { $0.constraints = ["node.hostname==none"] }
        try awaitReply(managers[0], .putService(PutService { $0.spec = spec }))
        try advanceSeconds(330)
        guard let leader = managers.first(where: { $0.daemon?.leadership != nil }) else { throw failure("no leader") }
        leader.kill()
        boot(leader)
        try advanceSeconds(30)
        guard receiver.heartbeats.count == 1 else {
            throw failure("heartbeats go on while messages fail, in the seconds \(receiver.heartbeats)")
        }
        receiver.refusesMessages = false
        try advance(for: 330, until: { receiver.heartbeats.count > 1 }, else: { "the heartbeats do not return" })
        guard !receiver.messages.isEmpty else { throw failure("the heartbeats have returned before the messages") }
    }

    private func startWithReceiver(_ words: String) throws(Failure) -> SimulatedReceiver {
        let receiver = SimulatedReceiver(world)
        world.hasDatabases = true
        world.build = 1
        for node in nodes {
            node.isOutdated = false
            node.logSizes.snapshotEntries = 1000
            node.host.files.engineDisk = SimulatedEngineDisk(identity: SimulatedFolder(on: node.host).identity)
            if node.host.name == SoundStack.folder.host {
                node.host.files.places[SoundStack.folder.path] = SimulatedFolder(on: node.host)
            }
        }
        try startDaemons(words)
        try advance(
            for: 60, until: { leaderDaemon?.store?.level == FeatureLevel.own }, else: { "the level is not raised" })
        let key = RecoveryKey { $0.key = Bytes([UInt8](repeating: 9, count: 32)) }
        try awaitReply(managers[0], .changeCluster(ChangeCluster { $0.recoveryKey = key }))
        // The owner's own backups cover the managers' disks.
        let covered = Acceptance {
            $0.code = ProblemCode.backupOutdated.rawValue
            $0.object = ProblemObject("backup", "elsewhere", id: "")
        }
        try awaitReply(managers[0], .changeCluster(ChangeCluster { $0.accept = covered }))
        for name in ["conclave-notify-url", "conclave-notify-heartbeat", SoundStack.secret] {
            var put = PutSecret()
            put.spec = SecretSpec { $0.name = name }
            put.value = SecretBox(text: "http://receiver.invalid/\(name)")
            try awaitReply(managers[0], .putSecret(put))
        }
        return receiver
    }

    private func deploy(_ specs: [ServiceSpec]) throws(Failure) {
        var deploy = DeployStack()
        deploy.deployment = DeploymentID(random: &world.random)
        deploy.stack = SoundStack.name
        for spec in specs {
            var put = PutPiece()
            put.deployment = deploy.deployment
            put.piece = .service(PutService { $0.spec = spec })
            try awaitReply(managers[0], .putPiece(put))
            deploy.pieces += 1
        }
        try awaitReply(managers[0], .deployStack(deploy))
        try advanceSeconds(30)
        for spec in specs {
            guard let service = leaderDaemon?.store?.service(named: spec.name), service.hold == nil,
                [.unspecified, .completed].contains(service.updateStatus?.state ?? .unspecified)
            else { throw failure("the deploy of \(spec.name) has not completed") }
        }
    }

    private func rotateSoundSecret() throws(Failure) {
        var replace = ReplaceSecret()
        replace.reference = SoundStack.secret
        replace.value = SecretBox(text: "value-\(world.now)")
        let id = try awaitReply(managers[0], .replaceSecret(replace)).rolloutID
        try advance(
            for: 180, until: { leaderDaemon?.store?.rollouts[id]?.state == .completed },
            else: { "a rotation does not complete: \(describeOpenRollouts())" })
    }

    private func setAvailability(_ availability: Availability, of node: SimulatedNode) throws(Failure) {
        var change = ChangeNode()
        change.reference = node.host.name
        change.availability = availability
        try awaitReply(managers[0], .changeNode(change))
    }

    private func reboot(_ node: SimulatedNode) throws(Failure) {
        noteInStory("\(node.host.name) reboots")
        if world.pick([false, true]) {
            node.shutDownHost {}
            try advance(for: 120, until: { !node.host.isUp }, else: { "\(node.host.name) does not shut down" })
        } else {
            node.losePower()
        }
        try advanceSeconds(35)
        boot(node)
        try advanceSeconds(30)
    }
}
