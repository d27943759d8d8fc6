import Bytes
import DaemonTools
import Model
import Platform
import Wire

/// Whether a request's cost grows with the objects that it does not concern: a large cluster beside a tenth of it.
struct Scale {
    var bench: Bench
    private typealias Row = (name: String, value: Double)
    private static let repeats = 200

    func run() throws(Failure) {
        let size = max(10, 10_000 / bench.divisor)
        Show.print("")
        Show.print("three managers with \(size * 10) secrets of 200 B, \(size) services without tasks, and one with")
        Show.print("\(size) running tasks on light workers; CPU is the leader's")
        Show.print("")
        let small = try measure(size / 10)
        let large = try measure(size)
        let widths = [44, 12, 12, 8]
        Show.row(["", "a tenth", "all", "ratio"], widths)
        for (tenth, all) in zip(small, large) {
            let ratio = all.value / max(tenth.value, 0.001)
            Show.row([all.name] + [tenth.value, all.value, ratio].map { Show.fixed($0, 2) }, widths)
        }
    }

    /// The share of a core that workers without tasks cost their leader.
    func runIdle() throws(Failure) {
        try LightFleet(bench: bench).withWorkers { (cluster, _) throws(Failure) in
            let leader = try cluster.leader()
            cluster.pause(.seconds(5))
            let used = try Self.milliseconds(of: leader) { () throws(Failure) in cluster.pause(.seconds(15)) }
            Show.print(
                "\(bench.workers) idle workers, for 15 s: \(Show.fixed(used / 150, 1)) % of the leader's core; its heap is "
                    + "\(try Footprint(of: leader).heapKiB / 1024) MiB")
        }
    }

    /// What the leader spends on a new value for all tasks of a large service, until the rollout has completed.
    func runRollouts() throws(Failure) {
        let size = max(10, 10_000 / bench.divisor)
        let count = 3
        try fleet(for: size).withWorkers { (cluster, _) throws(Failure) in
            let leader = try cluster.leader()
            try Rotate.putSecret("bench-1", Self.value(0), cluster)
            try startServices(["large": size], cluster, leader)
            // The planner watches a new service's tasks through their first seconds.
            cluster.pause(.seconds(15))
            let term = try cluster.status(leader).term
            var used = 0.0
            let longest = try LoopProbe.longestTurn(of: leader, in: cluster) { () throws(Failure) in
                used = try Self.milliseconds(of: leader) { () throws(Failure) in
                    for number in 1...count { try rollOut(Self.value(number), cluster, leader) }
                }
            }
            Show.print(
                "\(count) rollouts to \(size) tasks on light workers: each cost the leader "
                    + "\(Show.fixed(used / Double(count), 0)) ms of CPU, and its loop's longest turn took "
                    + "\(Show.milliseconds(longest, 0)) ms; "
                    + "\(try cluster.status(cluster.leader()).term.rawValue - term.rawValue) further terms")
        }
    }

    /// Watches the rollout meanwhile, as `secret update --wait` does.
    private func rollOut(_ value: SecretBox, _ cluster: Cluster, _ leader: Cluster.Node) throws(Failure) {
        try cluster.ask(
            leader,
            .replaceSecret(
                ReplaceSecret {
                    $0.reference = "bench-1"
                    $0.value = value
                }))
        try cluster.eventually(within: .seconds(120), every: .milliseconds(500), "the rollout does not complete") {
            guard case .rollouts(let list)? = try cluster.ask(leader, .listRollouts(ListObjects())).result else {
                return false
            }
            return list.rollouts.allSatisfy { $0.rollout?.state == .completed }
        }
    }

    private static func value(_ number: Int) -> SecretBox {
        Rotate.secret(String(repeating: "\(number) ", count: 1024).prefix(1024))
    }

    private func fleet(for tasks: Int) -> LightFleet {
        var bench = bench
        bench.workers = max(1, tasks / 50)
        return LightFleet(bench: bench)
    }

    private func measure(_ size: Int) throws(Failure) -> [Row] {
        var rows: [Row] = []
        try fleet(for: size).withWorkers { (cluster, _) throws(Failure) in
            let leader = try cluster.leader()
            let filling = try Self.milliseconds(of: leader) { () throws(Failure) in try fill(cluster, leader, size) }
            rows.append(("creating all, s of CPU", filling / 1000))
            rows.append(("heap, MiB", Double(try Footprint(of: leader).heapKiB) / 1024))
            rows.append(("a follower's restart at once, s of CPU", try restartFollower(cluster)))
            cluster.pause(.seconds(10))
            rows.append(("the same after 10 quiet seconds, s of CPU", try restartFollower(cluster)))
            rows += try measureRequests(cluster, cluster.leader())
        }
        return rows
    }

    private func fill(_ cluster: Cluster, _ leader: Cluster.Node, _ size: Int) throws(Failure) {
        try cluster.fill(leader, size * 10, asking: Secrets.secret(200))
        try cluster.fill(leader, size) { Self.service("idle-\($0)", replicas: 0) }
        try startServices(["small": 3, "large": size], cluster, leader)
    }

    private func startServices(_ services: KeyValuePairs<String, Int>, _ cluster: Cluster, _ leader: Cluster.Node)
        throws(Failure)
    {
        for (name, replicas) in services { try cluster.ask(leader, Self.service(name, replicas: replicas)) }
        try cluster.eventually(within: .seconds(300), every: .milliseconds(500), "not all tasks run") {
            try cluster.status(leader).tasksRunning == UInt64(services.map(\.value).reduce(0, +))
        }
    }

    private func measureRequests(_ cluster: Cluster, _ leader: Cluster.Node) throws(Failure) -> [Row] {
        var rows: [Row] = []
        let reads: [(String, Operation)] = [
            ("service ps of 3 tasks", .listTasks(ListTasks { $0.services = ["small"] })),
            ("status", .getStatus(GetStatus())),
        ]
        for (name, operation) in reads {
            let used = try Self.milliseconds(of: leader) { () throws(Failure) in
                for _ in 0..<Self.repeats { try cluster.ask(leader, operation) }
            }
            rows.append(("\(name), ms of CPU", used / Double(Self.repeats)))
        }
        let purging = try Self.milliseconds(of: leader) { () throws(Failure) in
            let begin = Clock.nanoseconds
            let removal = try cluster.ask(leader, .deleteSecret(DeleteObject { $0.reference = "bench-2" })).index
            rows.append(("secret rm until its answer, ms", Double(Clock.nanoseconds - begin) / 1e6))
            try cluster.eventually(within: .seconds(120), every: .milliseconds(200), "the log key is not rotated") {
                try cluster.status(leader).members.allSatisfy { $0.purged >= removal }
            }
        }
        return rows + [("secret rm with its purge, ms of CPU", purging)]
    }

    /// The seconds of processor time until a restarted follower answers a read that the leader has confirmed.
    private func restartFollower(_ cluster: Cluster) throws(Failure) -> Double {
        let node = try cluster.follower()
        try cluster.stop(node)
        try cluster.start(node.name)
        try cluster.ask(node, .readAudit(ReadAudit()), timeout: .seconds(60))
        return Double(try Footprint(of: node).nanoseconds) / 1e9
    }

    private static func service(_ name: String, replicas: Int) -> Operation {
        var spec = ServiceSpec()
        spec.name = name
        spec.replicated = ReplicatedMode { $0.replicas = UInt64(replicas) }
        spec.task = Rotate.task(["/bin/true"], secret: "bench-1")
        return .putService(PutService { $0.spec = spec })
    }

    /// The processor time that a daemon uses while `body` runs.
    private static func milliseconds(of node: Cluster.Node, _ body: () throws(Failure) -> Void) throws(Failure)
        -> Double
    {
        let before = try Footprint(of: node).nanoseconds
        try body()
        return Double(try Footprint(of: node).nanoseconds - before) / 1e6
    }
}
