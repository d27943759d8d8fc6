import Bytes
import Linearizability
import Logging
import Model
import Node
import Platform
import Raft
import SimulatedDisks
import Store
import Wire

/// A whole cluster of real daemons in one thread: managers, workers, users at their sockets, and faults from one seed.
///
/// Daemons, drivers, links with their handshakes, logs and stores are the real ones; the world around them, the
/// programs of tasks and the tasks' file systems are simulated. The invariants are checked after every event. Then all
/// faults end, and the cluster must settle in the state that its users left, with every manager answering requests.
package final class ClusterSimulation {
    package struct Failure: Error, CustomStringConvertible {
        package let what: String
        package let story: [String]
        /// The command that reproduces the failure.
        package let repetition: String
        package var description: String { (story + [what, "repeat: \(repetition)"]).joined(separator: "\n") }
    }

    package let seed: UInt64
    package let world: SimulatedWorld
    private(set) var nodes: [SimulatedNode] = []
    var managers: [SimulatedNode] = []
    var workers: [SimulatedNode] = []
    private(set) var users: [SimulatedUser] = []
    private var readers: [SimulatedReader] = []
    private(set) var operators: [SimulatedOperator] = []
    /// The requests about secrets, and their answers.
    var history = History()
    /// `nil` except in the scenario of rollouts.
    var rotation: RotationChecks?
    /// The longest pause between two requests of a user, in microseconds.
    var thinking: UInt64
    /// The kinds of request that users send.
    var load = SimulatedUser.Load.all
    var healings = 0
    /// Whether there are no current or recent faults, so every request must be answered at the first attempt.
    private(set) var isCalm = false
    private var repetition = ""
    private let wantedManagers: Int?
    private var story: [String] = []
    private var firstFault: String?
    private let log = LogLines()
    /// Whether every event is printed as it happens.
    package var isTraced = false

    // Observations so far, for the checks.
    var leaders: [Term: Int] = [:]
    var states: [Index: UInt64] = [:]
    var sent: [TaskID: [SentValue]] = [:]
    var committed = Index.zero
    /// The cluster keys that have come into use, for K3.
    var usedKeys: [KeyEpoch] = []
    /// A backup knows none of the keys that nodes have made since, so K2 and K3 don't hold after a restore.
    var isRestored = false
    /// Whether hosts run from snapshots of different days, which breaks the promises of consensus.
    var isOnSnapshots = false
    var disks: [MemberID: StoredLog] = [:]
    /// Where and when a task of each name last started.
    var lastStarts: [String: (hostIndex: Int, at: UInt64)] = [:]

    package internal(set) var acknowledged = 0
    package internal(set) var crashes = 0
    package internal(set) var delivered = 0
    package internal(set) var started = 0
    package internal(set) var damages = 0
    package internal(set) var passedDays = 0
    package var replaced: Int { operators.reduce(0) { $0 + $1.replaced } }

    /// By default the seed decides the numbers of managers and workers.
    package init(seed: UInt64, managers wanted: Int? = nil, workers wantedWorkers: Int? = nil) {
        self.seed = seed
        wantedManagers = wanted
        world = SimulatedWorld(seed: seed)
        thinking = world.pick([200_000, 1_000_000, 4_000_000])
        let managerCount = wanted ?? world.pick([1, 3, 3, 3, 5])
        let workerCount = wantedWorkers ?? 2 + Int(world.below(3))
        // Few entries, so that snapshots and their consequences happen all the time.
        let snapshotEntries: UInt64 = world.pick([40, 40, 150])
        for index in 0..<managerCount {
            managers.append(SimulatedNode(world.makeHost("m\(index + 1)"), snapshotEntries: snapshotEntries))
        }
        for index in 0..<workerCount {
            workers.append(SimulatedNode(world.makeHost("w\(index + 1)"), snapshotEntries: snapshotEntries))
        }
        nodes = managers + workers
        if world.pick([false, true]) { for manager in managers { manager.isOutdated = true } }
        for number in 1...3 { users.append(SimulatedUser(self, number)) }
        for number in 4...6 { readers.append(SimulatedReader(self, number)) }
        // Two managers are replaced at once where that leaves a majority.
        for _ in 0..<(managerCount / 2) { operators.append(SimulatedOperator(self)) }
        world.started = { [unowned self] host, program in checkProgramStart(started: program, on: host) }
    }

    /// The number of events so far, and the simulated time that they took.
    package var events: Int { world.events }
    package var milliseconds: UInt64 { world.now / 1000 }
    /// A digest that is equal for identical runs.
    package var digest: UInt64 {
        var digest = world.now &+ UInt64(world.events)
        for node in nodes { digest = digest &* 31 &+ (node.daemon?.store?.stateHash ?? 1) }
        return digest &+ world.random.next()
    }

    /// Builds the cluster, runs `seconds` of faults and load, heals everything and waits until it settles.
    package func run(seconds: UInt64) throws(Failure) {
        try startCluster("--cluster --seed \(seed) --seconds \(seconds)")
        planFault()
        for one in operators { one.planReplacement() }
        try advanceSeconds(seconds)
        heal()
        try settle()
        try runCalmPhase()
        if seed % 4 == 0 { try changeLeader() }
        try loseForwardedReplies()
    }

    /// Builds the cluster and starts the users.
    ///
    /// - Parameter words: the arguments of `Tools/simulate` that reproduce the run.
    func startCluster(_ words: String) throws(Failure) {
        try startDaemons(words)
        for user in users { user.planFirstRequest() }
        for reader in readers { reader.planRead() }
    }

    /// Builds the cluster for a scenario that sends all requests itself.
    func startDaemons(_ words: String) throws(Failure) {
        bootAll(words)
        try formCluster()
    }

    /// Starts the daemons, outside any cluster.
    func bootAll(_ words: String) {
        repetition = "Tools/simulate \(words) --managers \(wantedManagers ?? 0)"
        for node in nodes { boot(node) }
    }

    // MARK: - Events

    func advance() throws(Failure) {
        let process = world.advance()
        for line in log.drainLines() {
            noteInStory(line)
            if line.contains("can't be sent") || line.contains("can't be saved") { recordViolation(line) }
        }
        if let process {
            let node = nodes[process.host.index]
            if node.process === process, !isOnSnapshots { checkNode(node) }
        }
        if let firstFault { throw failure(firstFault) }
        if let wrong = world.wrong { throw failure(wrong) }
        for node in nodes where node.hasVanished { handleDaemonDeath(node) }
    }

    /// Lets `seconds` pass.
    func advanceSeconds(_ seconds: UInt64) throws(Failure) {
        let end = world.now + seconds * 1_000_000
        while world.now < end { try advance() }
    }

    func advance(
        for seconds: UInt64, until isDone: () -> Bool, else complaint: () -> String
    ) throws(Failure) {
        let end = world.now + seconds * 1_000_000
        while !isDone() {
            guard world.now < end else { throw failure(complaint()) }
            try advance()
        }
    }

    /// Records a broken invariant; only the first is kept.
    func recordViolation(_ what: String) { firstFault = firstFault ?? what }

    func noteInStory(_ line: @autoclosure () -> String) {
        story.append("\(world.now / 1000) ms: \(line())")
        if isTraced, let last = story.last { print(last) }
        if story.count > 2000 { story.removeFirst(1000) }
    }

    func failure(_ what: String) -> Failure {
        Failure(
            what: "at \(world.now / 1000) ms: \(what)", story: story.suffix(60) + managers.map(describe),
            repetition: repetition)
    }

    private func describe(_ manager: SimulatedNode) -> String {
        guard let consensus = manager.daemon?.consensus else { return "\(manager.host.name) is not a manager now" }
        return Self.describe(consensus, of: manager.host.name)
    }

    static func describe(_ consensus: Consensus, of name: String) -> String {
        let doubt = consensus.doubt.map { ", lost what it had up to \($0)" } ?? ""
        return "\(name) is member \(consensus.id), \(consensus.role) of term \(consensus.term), "
            + "has \(consensus.last) and \(consensus.commit) committed, counts \(consensus.configuration.voters)\(doubt)"
    }

    // MARK: - Daemons

    func boot(_ node: SimulatedNode) {
        let name = node.host.name
        let logger = Logger(level: .info) { [log] line in log.add("\(name) \(line.dropFirst(25))") }
        node.boot(logger) { [unowned self, unowned node] failure in
            // A planned disk fault first shows up as an error.
            guard node.host.diskFault == nil else {
                if node.host.files.disk.hasFailed { node.host.losePower() }
                return
            }
            // A full disk is an expected fault too: the service manager tries again.
            if failure.code == .unavailable || isOnSnapshots {
                let process = node.process
                return world.plan(after: 0) { process?.kill() }
            }
            recordViolation("\(name) can't go on: \(failure.message): \(failure.why)")
        }
    }

    /// Handles a daemon that died in a disk operation, or crashed.
    private func handleDaemonDeath(_ node: SimulatedNode) {
        crashes += 1
        noteInStory("\(node.host.name) ended by itself\(node.host.isUp ? "" : ", with its power")")
        node.forget()
        planRestart(of: node, within: 5_000_000)
    }

    func planRestart(of node: SimulatedNode, within microseconds: UInt64) {
        guard !node.isRestartPlanned else { return }
        node.isRestartPlanned = true
        world.plan(after: world.below(microseconds)) { [self] in
            guard node.isRestartPlanned else { return }
            noteInStory("\(node.host.name) starts")
            boot(node)
        }
    }

    // MARK: - Setup

    @discardableResult
    func awaitReply(_ node: SimulatedNode, _ operation: Operation) throws(Failure) -> Reply {
        guard node.host.isUp else { throw failure("\(node.host.name) has no power") }
        var answer: SimulatedClient.Answer?
        sendRequest(operation, to: node) { answer = $0 }
        try advance(for: 30, until: { answer != nil }, else: { "no answer from \(node.host.name)" })
        switch answer {
        case .success(let reply)?: return reply
        case .failure(let error)?: throw failure("\(error.message) \(error.why)")
        case nil: throw failure("no answer")
        }
    }

    /// Sends one request with an ID of its own; nothing happens on a host without power.
    func sendRequest(_ operation: Operation, to node: SimulatedNode, done: @escaping (SimulatedClient.Answer) -> Void) {
        guard let process = node.clientProcess() else { return }
        let request = Request {
            $0.id = RequestID(random: &world.random)
            $0.operation = operation
        }
        _ = SimulatedClient(process, socket: SimulatedNode.socket, request, done: done)
    }

    /// Creates the cluster at the first manager; the other nodes join with its tokens.
    private func formCluster() throws(Failure) {
        _ = try awaitReply(managers[0], .initCluster(InitCluster { $0.name = managers[0].host.name }))
        for (role, joiners) in [(Role.manager, managers.dropFirst()), (.worker, workers[...])] {
            let join = try joinRequest(as: role)
            for node in joiners { try awaitReply(node, join) }
        }
        let nodeCount = nodes.count
        let voterCount = managers.count
        try advance(
            for: 60,
            until: { [managers] in
                guard let daemon = managers[0].daemon, let store = daemon.store else { return false }
                let voters = daemon.consensus?.configuration.voters ?? []
                return voters.count == voterCount
                    && store.allNodes.count { $0.status?.state == .ready } == nodeCount
            }, else: { "the cluster is not complete after a minute" })
        noteInStory("the cluster is complete")
    }

    /// A request to join by the first manager, with its token for `role`.
    func joinRequest(as role: Role) throws(Failure) -> Operation {
        let get = GetJoinToken { $0.role = role }
        guard case .token(let shown)? = try awaitReply(managers[0], .getJoinToken(get)).result else {
            throw failure("there is no join token")
        }
        let join = JoinCluster {
            $0.token = shown.token
            $0.managers = [managers[0].address]
        }
        return .joinCluster(join)
    }

    // MARK: - Settling

    func settle() throws(Failure) {
        for user in users { user.isEnding = true }
        for one in operators { one.isEnding = true }
        try advance(
            for: 120, until: { users.allSatisfy(\.isIdle) }, else: { "a request is not answered in two minutes" })
        noteInStory("all requests are answered")
        try advance(for: 120, until: { operators.allSatisfy(\.isIdle) }, else: { "a manager is not replaced" })
        var what: String? = ""
        var looked: UInt64 = 0
        // Failed tasks are restarted after five minutes at most.
        try advance(
            for: 400,
            until: {
                // This check is expensive, so it runs only ten times a second.
                guard world.now >= looked else { return false }
                looked = world.now + 100_000
                what = unsettledReason(users)
                return what == nil
            }, else: { "no rest: \(what ?? "")" })
        switch history.verdict() {
        case .linearizable: break
        case .contradiction(let what), .undecided(let what): throw failure(what)
        }
    }

    /// Lets users send requests in quick succession, to any manager, with no faults.
    private func runCalmPhase() throws(Failure) {
        noteInStory("all is calm")
        isCalm = true
        thinking = 50_000
        for user in users {
            user.isEnding = false
            user.planFirstRequest()
        }
        try advanceSeconds(3)
        try settle()
    }

    /// Checks that tasks older than any time limit survive under a new leader, which has no report of them yet.
    private func changeLeader() throws(Failure) {
        noteInStory("a minute passes, then the leader ends")
        thinking = max(thinking, 4_000_000)
        try advanceSeconds(65)
        // Only now has every update ended, with all the tasks that it replaces.
        let tasks = livingTasks
        guard let leader = managers.first(where: { $0.daemon?.consensus?.isLeader == true }) else {
            throw failure("there is no leader")
        }
        leader.kill()
        boot(leader)
        try advanceSeconds(15)
        try settle()
        let replaced = tasks.subtracting(livingTasks).sorted()
        guard replaced.isEmpty else { throw failure("P2: healthy tasks were replaced: \(replaced)") }
    }

    private var livingTasks: Set<TaskID> {
        Set(nodes.flatMap { node in node.host.programs.values.filter(\.isAlive).map(\.launch.task) })
    }
}
