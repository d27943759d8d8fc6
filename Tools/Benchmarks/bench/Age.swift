import Client
import Glibc
import Linux
import Meanings
import Model
import Platform
import Wire

/// What its age costs a daemon: one cluster goes through each operation many times, and no daemon is restarted.
///
/// Each operation runs in ten equal parts. The first part also pays for buffers that are allocated once, so the start is
/// the state after it.
final class Age {
    /// Does an operation about so many times, and returns how many times it was done.
    private typealias Part = (Int) throws(Failure) -> Int

    private let bench: Bench
    private let cluster: Cluster
    private let fleet: LightFleet
    private let leader: Cluster.Node
    private let follower: Cluster.Node
    /// Makes names and values differ.
    private var serial = 0

    private static let parts = 10
    /// Two changes of one secret at a time would conflict, and the requests that are under way may overtake each other.
    private static let labelled = (1...2 * LightFleet.together).map { "labelled-\($0)" }
    private static let tasksOfService = 10
    private static let widths = [14, 9, 10, 14, 22, 13, 10, 18]

    /// The daemons that are measured.
    private var daemons: [(role: String, node: Cluster.Node)] {
        [("leader", leader), ("follower", follower), ("worker", cluster.nodes[3])]
    }

    private init(_ bench: Bench, _ cluster: Cluster, _ fleet: LightFleet) throws(Failure) {
        self.bench = bench
        self.cluster = cluster
        self.fleet = fleet
        leader = try cluster.leader()
        follower = try cluster.follower()
    }

    static func run(_ bench: Bench) throws(Failure) {
        var bench = bench
        bench.workers = LightFleet.together
        let fleet = LightFleet(bench: bench)
        try fleet.withWorkers(logLevel: "info") { (cluster, _) throws(Failure) in
            try Age(bench, cluster, fleet).measureOperations()
        }
    }

    private func measureOperations() throws(Failure) {
        try startLongLivedTask()
        Show.print("")
        Show.print("age: three managers and a worker, never restarted, asked at a follower; each cell is start > end,")
        Show.print("the heap's start > middle > end; CPU is for one operation, in the first and the last tenth")
        Show.print("")
        Show.row(
            ["operation", "count", "daemon", "stack KiB", "heap MiB", "descriptors", "mounts", "CPU us"], Self.widths)
        // Writes go first: they fill the audit trail and the memory of requests, which would blur the other rows.
        try measure("writes", 1_000_000, changeLabels)
        try measure("log lines", 1_000_000, writeLogLines)
        try measure("reads", 1_000_000, sendReads)
        try measure("heartbeats", 1_000_000, sendHeartbeats)
        try measure("tasks", 10_000, runTasks)
        try measure("rollouts", 10_000, completeRollouts)
        try measure("execs", 10_000, runExecs)
        try measure("reconnections", 10_000, reconnectWorkers)
        if try cluster.leader() !== leader { Show.print("the leader has changed; the rows name the first one") }
    }

    private func measure(_ name: String, _ full: Int, _ part: Part) throws(Failure) {
        func footprints() throws(Failure) -> [Footprint] {
            try daemons.map { (daemon) throws(Failure) in try Footprint(of: daemon.node) }
        }
        var marks = [try footprints()]
        var counts = [Int]()
        for _ in 0..<Self.parts {
            counts.append(try part(max(1, full / Self.parts / bench.divisor)))
            // What the last operation leaves to be cleaned up is not growth.
            cluster.pause(.milliseconds(300))
            marks.append(try footprints())
        }
        for (index, daemon) in daemons.enumerated() {
            let all = marks.map { $0[index] }
            func ends(_ figure: (Footprint) -> Int) -> String { "\(figure(all[1])) > \(figure(all[Self.parts]))" }
            let heap = [1, Self.parts / 2, Self.parts].map { Show.fixed(Double(all[$0].heapKiB) / 1024, 1) }
            let processor = [0, Self.parts - 1].map {
                Show.fixed(Double(all[$0 + 1].nanoseconds - all[$0].nanoseconds) / Double(counts[$0]) / 1000, 1)
            }
            Show.row(
                (index == 0 ? [name, "\(counts.reduce(0, +))"] : ["", ""]) + [
                    daemon.role, ends(\.stackKiB), heap.joined(separator: " > "), ends(\.descriptors), ends(\.mounts),
                    processor.joined(separator: " > "),
                ], Self.widths)
        }
    }
}

// MARK: - The operations

extension Age {
    /// A daemon answers each SIGHUP with a line. Lines about cluster events are rate-limited, so writes can't serve.
    private func writeLogLines(_ count: Int) throws(Failure) -> Int {
        let nodes = daemons.map(\.node)
        func logBytes(_ node: Cluster.Node) -> Int {
            var status = stat()
            return unsafe stat(node.log, &status) == 0 ? status.st_size : 0
        }
        for node in nodes { unsafe truncate(node.log, 0) }
        for number in 1...count {
            let sizes = nodes.map(logBytes)
            let end = Clock.nanoseconds + 60_000_000_000
            for node in nodes { _ = try? node.process?.signal(SIGHUP) }
            for (node, size) in zip(nodes, sizes) {
                while logBytes(node) == size {
                    guard Clock.nanoseconds < end else { throw Failure(.timedOut, "\(node.name) logs nothing") }
                    usleep(20)
                }
            }
            // The light workers keep their sessions.
            if number.isMultiple(of: 200) { cluster.pause(.milliseconds(1)) }
        }
        return count
    }

    private func changeLabels(_ count: Int) throws(Failure) -> Int {
        try sendRequests(count) { [self] in
            serial += 1
            let name = Self.labelled[serial % Self.labelled.count]
            return .replaceSecret(
                ReplaceSecret {
                    $0.reference = name
                    $0.labelsAdded["turn"] = "\(serial)"
                })
        }
        return count
    }

    private func sendReads(_ count: Int) throws(Failure) -> Int {
        let reads: [Operation] = [.listSecrets(ListObjects()), .listServices(ListObjects()), .getStatus(GetStatus())]
        try sendRequests(count) { [self] in
            serial += 1
            return reads[serial % reads.count]
        }
        return count
    }

    private func sendHeartbeats(_ count: Int) throws(Failure) -> Int {
        try repeatOnWorkers(count, "a heartbeat was not answered") { $0.sendHeartbeat(done: $1) }
    }

    private func reconnectWorkers(_ count: Int) throws(Failure) -> Int {
        try repeatOnWorkers(count, "a worker got no new session") { $0.reconnect(done: $1) }
    }

    /// Creates a service with a secret, waits until its tasks run, and removes it.
    private func runTasks(_ count: Int) throws(Failure) -> Int {
        let services = max(1, count / Self.tasksOfService)
        for _ in 0..<services {
            serial += 1
            try startService("passing-\(serial)", tasks: Self.tasksOfService, reaction: nil)
            try cluster.ask(follower, .deleteService(DeleteObject { $0.reference = "passing-\(serial)" }))
            try cluster.eventually("a service's tasks stay") { try cluster.tasks(follower).count == 1 }
        }
        return services * Self.tasksOfService
    }

    /// Each value is verified in the long-lived task, and its rollout completes before the next begins.
    private func completeRollouts(_ count: Int) throws(Failure) -> Int {
        let pace = UpdateConfig { $0.monitorMilliseconds = 0 }
        let rollout = RolloutSpec { $0.pace = pace }
        let change = VersionChange { $0.rollout = rollout }
        for _ in 0..<count {
            serial += 1
            let value = Rotate.secret("value \(serial)")
            try cluster.ask(
                follower,
                .replaceSecret(
                    ReplaceSecret {
                        $0.reference = "rotated"
                        $0.value = value
                        $0.change = change
                    }))
            try cluster.eventually(every: .milliseconds(2), "a rollout did not complete") {
                guard case .secrets(let list)? = try cluster.ask(follower, .listSecrets(ListObjects())).result else {
                    return false
                }
                return list.secrets.allSatisfy { $0.secret?.completed == $0.current }
            }
        }
        return count
    }

    /// Each on a new control connection, as `conclave exec` does it.
    private func runExecs(_ count: Int) throws(Failure) -> Int {
        let start = ExecStart {
            $0.task = "standing.1"
            $0.command = ["/bin/cat", "/run/secrets/rotated"]
        }
        for _ in 0..<count {
            let connection = try ControlConnection(cluster.loop, socket: follower.socket)
            defer { connection.closeConnection() }
            var exit = ExecExit?.none
            var isOver = false
            let stream = connection.openStream { result in
                let message = try? result.get()
                if let message, message.type == .execExit { exit = try? ExecExit.decode(message.body) }
                isOver = message?.isLast ?? true
            }
            connection.sendFrame(.execStart, stream: stream, start.encoded())
            _ = cluster.loop.run(until: { isOver || exit != nil }, limit: .seconds(60))
            guard let exit, exit.code == 0, exit.failure == nil else {
                throw exit?.failure ?? Failure(.unspecified, "an exec failed")
            }
        }
        return count
    }
}

// MARK: - Helpers

extension Age {
    private func startLongLivedTask() throws(Failure) {
        try cluster.start("w1")
        try cluster.join(cluster.nodes[3])
        for name in Self.labelled + ["rotated"] { try Rotate.putSecret(name, Rotate.secret("first"), cluster) }
        try startService("standing", tasks: 1, reaction: Reaction { $0.verify = ["/bin/true"] })
    }

    private func startService(_ name: String, tasks: Int, reaction: Reaction?) throws(Failure) {
        var task = Rotate.task(["/bin/sleep", "1000000"], secret: "rotated", reaction: reaction)
        task.placement = Placement { $0.constraints = ["node.hostname==w1"] }
        let mode = ReplicatedMode { $0.replicas = UInt64(tasks) }
        try cluster.ask(follower, .putService(PutService { $0.spec = ServiceSpec(name, mode, task) }))
        try cluster.eventually(within: .seconds(120), "the tasks of \(name) did not start") {
            try cluster.tasks(follower, of: name).count { $0.status?.state == .running } == tasks
        }
    }

    private func sendRequests(_ count: Int, _ operation: @escaping () -> Operation) throws(Failure) {
        let connection = try cluster.connection(to: follower)
        var refusal: Failure?
        try fleet.repeatTogether(count, "a request was not answered") { [self] _, done in
            guard refusal == nil else { return cluster.loop.atEndOfTurn(done) }
            connection.sendRequest(Request(operation(), timeout: .seconds(60))) { answer in
                if case .failure(let failure) = answer { refusal = failure }
                done()
            }
        }
        if let refusal { throw refusal }
    }

    /// Calls `body` so many times, each time with a light worker that is not busy.
    private func repeatOnWorkers(
        _ count: Int, _ complaint: String, _ body: @escaping (LightWorker, _ done: @escaping () -> Void) -> Void
    ) throws(Failure) -> Int {
        var idle = fleet.workers
        try fleet.repeatTogether(count, complaint) { _, done in
            let worker = idle.removeFirst()
            body(worker) {
                idle.append(worker)
                done()
            }
        }
        return count
    }
}
