import Bytes
import DaemonTools
import Glibc
import Model
import Wire

/// The secrets per second that three managers accept, from one client and from many, at the leader and at a follower.
///
/// Every row has its own cluster, so that no row pays for the data of an earlier one.
struct Secrets {
    var bench: Bench
    private static let widths = [9, 9, 9, 10, 10, 10, 11, 11]

    func run() throws(Failure) {
        Show.print("")
        Show.print("secret create: 1024 B values, three managers, \(bench.seconds) s a row;")
        Show.print("CPU a secret: of the three daemons together, and of this load generator")
        Show.print("")
        Show.row(["to", "clients", "ops/s", "p50 ms", "p99 ms", "max ms", "daemons us", "load us"], Self.widths)
        for atLeader in [true, false] {
            for clients in bench.clients { try row(atLeader, clients) }
        }
    }

    private func row(_ atLeader: Bool, _ clients: Int) throws(Failure) {
        try bench.withCluster { (cluster) throws(Failure) in
            try cluster.form(managers: 3)
            let asked = atLeader ? try cluster.leader() : try cluster.follower()
            let load = try Load(cluster, asked, clients: clients, asking: Self.secret(1024))
            load.begin()
            cluster.pause(.milliseconds(500))
            let result = try load.measure { () throws(Failure) in cluster.pause(.seconds(bench.seconds)) }
            try load.end()
            var latencies = result.latencies
            let count = max(1, Double(latencies.count))
            Show.row(
                [
                    atLeader ? "leader" : "follower", "\(clients)",
                    Show.fixed(count * 1e9 / Double(result.nanoseconds), 0),
                    Show.milliseconds(latencies.quantile(0.5)), Show.milliseconds(latencies.quantile(0.99)),
                    Show.milliseconds(latencies.quantile(1)), Show.microseconds(Double(result.daemons) / count),
                    Show.microseconds(Double(result.own) / count),
                ], Self.widths)
            if result.failures > 0 { Show.print("  \(result.failures) failed: \(result.why)") }
        }
    }

    /// Requests for new secrets of `count` bytes each.
    static func secret(_ count: Int) -> (Int) -> Operation {
        // Not a secret: bytes that don't compress to nothing.
        let value = SecretBox(
            unsafe SecretBytes(count: count) { buffer in
                for offset in 0..<buffer.count {
                    unsafe buffer[offset] = UInt8(truncatingIfNeeded: offset &* 167 &+ 13)
                }
            })
        return { number in
            let spec = SecretSpec { $0.name = "bench-\(number)" }
            let put = PutSecret {
                $0.spec = spec
                $0.value = value
            }
            return .putSecret(put)
        }
    }
}
