import Cryptography
import DaemonTools
import Glibc
import Linux
import Model
import Wire

/// The cost of a large state: whether clients notice snapshots being taken and sent, and how long a start takes.
///
/// A stalled loop answers no requests, so the longest wait for a manager's status is its longest stall.
struct Size {
    var bench: Bench
    private static let widths = [28, 10, 10, 10, 10, 10, 10]

    func run() throws(Failure) {
        Show.print("")
        Show.print("three managers with \(bench.megabytes) MB of configs that don't compress; 4 clients write secrets")
        Show.print("through the leader, while it is asked for its status all the time; waits for that, in ms")
        Show.print("")
        Show.row(["", "s", "writes/s", "p50", "p99", "p99.9", "max"], Self.widths)
        try bench.withCluster(largeState)
        Show.print("")
        try bench.withCluster(start)
    }

    private func largeState(_ cluster: Cluster) throws(Failure) {
        try cluster.form(managers: 3)
        let leader = try cluster.leader()
        try cluster.fill(leader, bench.megabytes, clients: 4, asking: config())
        let writing = try Load(cluster, leader, clients: 4, asking: Secrets.secret(200))
        let asking = try Load(cluster, leader, clients: 1) { _ in .getStatus(GetStatus()) }
        writing.begin()
        asking.begin()
        cluster.pause(.milliseconds(500))
        try row("3 s of writes", writing, asking) { () throws(Failure) in cluster.pause(.seconds(3)) }
        try row("until a snapshot is taken", writing, asking) { () throws(Failure) in
            let before = snapshots(leader)
            try cluster.eventually(within: .seconds(300), "no snapshot is taken") { snapshots(leader) != before }
        }
        try row("until a manager has joined", writing, asking) { () throws(Failure) in
            try cluster.start("m4")
            try cluster.join(cluster.nodes[3])
            try cluster.eventually(within: .seconds(300), "it does not catch up") {
                let status = try cluster.status(leader)
                return status.members.count(where: \.voter) == 4
            }
        }
        try asking.end()
        try writing.end()
    }

    /// Prints a row of the measurements taken while `body` runs.
    private func row(
        _ name: String, _ writing: Load, _ asking: Load, _ body: () throws(Failure) -> Void
    ) throws(Failure) {
        let before = writing.asked
        var result = try asking.measure(body)
        let seconds = Double(result.nanoseconds) / 1e9
        Show.row(
            [name, Show.fixed(seconds, 1), Show.fixed(Double(writing.asked - before) / seconds, 0)]
                + [0.5, 0.99, 0.999, 1].map { Show.milliseconds(result.latencies.quantile($0)) }, Self.widths)
        if result.failures > 0 { Show.print("  \(result.failures) failed: \(result.why)") }
    }

    /// How long one manager with many objects takes from its start to an answer from its store.
    private func start(_ cluster: Cluster) throws(Failure) {
        let count = 100_000
        try cluster.form(managers: 1)
        let node = cluster.nodes[0]
        try cluster.fill(node, count, asking: Secrets.secret(200))
        var times = Sample()
        for _ in 0..<5 {
            try cluster.stop(node)
            let begin = Clock.nanoseconds
            try cluster.start(node.name)
            let list = ListObjects { $0.references = ["bench-\(count)"] }
            try cluster.eventually("the secrets are not there") {
                guard case .secrets(let found)? = try cluster.ask(node, .listSecrets(list)).result else { return false }
                return found.secrets.count == 1
            }
            times.add(Clock.nanoseconds - begin)
        }
        Show.print(
            "a manager with \(count) secrets answers \(Show.milliseconds(times.quantile(0.5), 0)) ms after its start"
                + " (of 5 the median; at most \(Show.milliseconds(times.quantile(1), 0)))")
    }

    /// Requests for configs of 1 MB.
    private func config() -> (Int) -> Operation {
        var random = SystemRandomNumberGenerator()
        let data = Random.bytes(1_000_000, from: &random)
        return { number in
            let spec = ConfigSpec { $0.name = "config-\(number)" }
            let put = PutConfig {
                $0.spec = spec
                $0.data = data
            }
            return .putConfig(put)
        }
    }

    /// The names of a manager's snapshots.
    private func snapshots(_ node: Cluster.Node) -> [String] {
        ((try? LinuxFiles().list("\(node.folder)/state/snapshots")) ?? []).filter { $0.hasSuffix(".csnap") }.sorted()
    }
}
