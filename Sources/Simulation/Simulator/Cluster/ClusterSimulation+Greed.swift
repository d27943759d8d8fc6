import Adversaries
import Bytes
import Managing
import Meanings
import Model
import Node
import NodeAgent
import Store
import Wire
import Worker

// MARK: - A greedy user and a hostile worker

extension ClusterSimulation {
    /// Adds a user who sends requests of the largest sizes, and a worker that answers with such sizes.
    ///
    /// Every request must be answered, no daemon may exit, the leader must stay, and every message must fit. All hosts
    /// then restart from their disks, the greedy user's objects are removed, and the other users' objects must be
    /// intact.
    package func runGreedScenario(requests: Int) throws(Failure) {
        thinking = 4_000_000
        for node in managers { node.logSizes.segmentBytes = 4 << 20 }
        try startCluster("--greed --seed \(seed) --requests \(requests)")
        var user = GreedyUser(Generator(seed: world.random.next()))
        var hostile = HostileWorker(Generator(seed: world.random.next()))
        let liar = workers[0]
        liar.isHostile = true
        let terms = leaders.count
        for _ in 0..<requests {
            let opening =
                world.below(4) == 0
                ? user.nextStreamOpening() : (.request, user.nextRequest(node: liar.host.name).encodedForWiping())
            guard let process = world.pick(managers).clientProcess() else { throw failure("a manager has no power") }
            var answer: SimulatedClient.Answer?
            _ = SimulatedClient(process, socket: SimulatedNode.socket, opening: opening) { answer = $0 }
            while answer == nil {
                try advance()
                if world.below(2) == 0 { answerStreams(as: &hostile, at: liar) }
            }
            let asked = "a greedy frame of type \(opening.type.rawValue) with \(opening.body.count) bytes"
            guard answer != SimulatedClient.unknown else { throw failure("\(asked) is not answered") }
            if case .failure(let refusal)? = answer {
                noteInStory("\(asked): \(refusal.message.prefix(80))")
                if refusal != refusal.bounded { throw failure("\(asked) is refused in \(refusal.encodedSize) bytes") }
            } else {
                noteInStory("\(asked): done")
            }
            if world.below(4) == 0 { sendHostileMessage(as: &hostile, at: liar) }
            let pause = world.now + 200_000
            while world.now < pause { try advance() }
            try checkWorkerReportBounds()
        }
        guard leaders.count == terms else { throw failure("the leader has lost its term") }
        try restartAll()
        try removeGreedyObjects()
        try settle()
    }

    /// Checks that no manager keeps a worker's descriptions or statuses beyond their bounds.
    private func checkWorkerReportBounds() throws(Failure) {
        for daemon in managers.compactMap(\.daemon) {
            guard let store = daemon.store else { continue }
            let descriptions = store.allNodes.compactMap(\.description?.encodedSize)
            if let bytes = descriptions.max(), bytes > StoreLimits.descriptionBytes {
                throw failure("a node's description of \(bytes) bytes is kept")
            }
            let statuses = store.tasks.flatMap { [$0.value.status, daemon.observed($0.key)] }
            for case let status? in statuses where status != status.bounded {
                throw failure("a task's status of \(status.encodedSize) bytes is kept")
            }
        }
    }

    private func sendHostileMessage(as hostile: inout HostileWorker, at node: SimulatedNode) {
        guard let driver = node.daemon?.agent else { return }
        let tasks = driver.agent.unfinishedTasks.compactMap { driver.agent.task($0)?.task }
        let (type, body) = hostile.sessionMessage(in: driver.agent.lastSession, about: tasks)
        node.process?.turn { driver.link.sendFrame(type, stream: 0, flags: [], body) }
    }

    /// Answers the node's open streams as the hostile worker, and tells the honest agent that they have ended.
    private func answerStreams(as hostile: inout HostileWorker, at node: SimulatedNode) {
        guard let driver = node.daemon?.agent else { return }
        for (stream, opening) in driver.openStreams {
            let (type, body) = hostile.streamAnswer(to: opening)
            node.process?.turn {
                driver.link.sendFrame(type, stream: stream, flags: [.end, .response], body)
                driver.receiveStreamFailure(FramedMessage(type: .failure, stream: stream, flags: .end, body: body))
            }
        }
    }

    func restartAll() throws(Failure) {
        noteInStory("all hosts lose their power, and start again")
        for node in nodes { node.losePower() }
        for node in nodes { boot(node) }
        try advanceSeconds(5)
    }

    private func removeGreedyObjects() throws(Failure) {
        guard let store = managers[0].daemon?.store else { throw failure("a manager has not started") }
        for service in store.allServices where service.name.hasPrefix(GreedyUser.prefix) {
            try awaitReply(managers[0], .deleteService(make { $0.reference = service.name }))
        }
        // A grace period may be a day.
        try restartAll()
        for secret in store.allSecrets where secret.name.hasPrefix(GreedyUser.prefix) {
            try advance(
                for: 30, until: { managers[0].daemon?.store?.users(of: secret.source).isEmpty == true },
                else: { "the tasks of a removed service stay" })
            try awaitReply(managers[0], .deleteSecret(make { $0.reference = secret.name }))
        }
    }
}
