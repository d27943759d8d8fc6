import Bytes
import Cryptography
import DaemonTools
import Model
import Wire

/// One round of `Tools/bench --beside etcd`: closed-loop writes at the leader of a new cluster, as a line of JSON.
///
/// `etcd/load.go` does the same to etcd, and prints the same fields but the last, which tells whether a snapshot was
/// finished meanwhile.
struct Writes {
    var bench: Bench

    func run(isUpdate: Bool) throws(Failure) {
        for clients in bench.clients {
            try bench.withCluster { (cluster) throws(Failure) in
                cluster.logLevel = "info"
                try cluster.form(managers: 3)
                let leader = try cluster.leader()
                let create = Secrets.secret(bench.valueBytes)
                if isUpdate { try cluster.fill(leader, bench.keys, asking: create) }
                let load = try Load(cluster, leader, clients: clients, asking: isUpdate ? update() : create)
                load.begin()
                cluster.pause(.milliseconds(500))
                let earlierSnapshot = try cluster.status(leader).snapshot
                var result = try load.measure { () throws(Failure) in cluster.pause(.seconds(bench.seconds)) }
                try load.end()
                guard result.failures == 0 else {
                    throw Failure(.unavailable, "\(result.failures) writes failed", why: result.why)
                }
                let count = max(1, UInt64(result.latencies.count))
                let fields = [
                    ("rate", count * 1_000_000_000 / result.nanoseconds),
                    ("p50_us", result.latencies.quantile(0.5) / 1000),
                    ("p99_us", result.latencies.quantile(0.99) / 1000), ("cpu_us", result.daemons / count / 1000),
                    ("client_us", result.own / count / 1000),
                    ("snapshot", try cluster.status(leader).snapshot > earlierSnapshot ? 1 : 0),
                ]
                Show.print("{" + fields.map { "\"\($0)\": \($1)" }.joined(separator: ", ") + "}")
            }
        }
    }

    /// Requests as `conclave secret update` makes them, each with a new value for a random secret.
    func update() -> (Int) -> Operation {
        var random = SplitMix(seed: 1)
        let base = Random.bytes(max(8, bench.valueBytes), from: &random)
        let keys = bench.keys
        return { number in
            var replace = ReplaceSecret()
            replace.reference = "bench-\(Int.random(in: 1...keys, using: &random))"
            replace.change = VersionChange()
            replace.value = SecretBox(
                unsafe SecretBytes(count: base.count) { buffer in
                    unsafe base.withUnsafeBytes { unsafe buffer.copyMemory(from: $0) }
                    unsafe buffer.storeBytes(of: number, as: Int.self)
                })
            return .replaceSecret(replace)
        }
    }
}
