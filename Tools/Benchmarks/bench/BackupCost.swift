import Bytes
import Cryptography
import Linux
import Model
import Wire

/// What automatic backups cost a large manager that is written to without a pause.
///
/// Two clusters take turns, so that a slow minute of the machine hits both. Each rests after its turn, until no backup is owed.
struct BackupCost {
    var bench: Bench
    private static let rounds = 3

    func run() throws(Failure) {
        let size = max(bench.keys, 100_000 / bench.divisor)
        try bench.withCluster { (plain) throws(Failure) in
            try bench.withCluster { (backed) throws(Failure) in
                for cluster in [plain, backed] {
                    try cluster.form(managers: 1)
                    try cluster.fill(cluster.leader(), size, asking: Secrets.secret(200))
                }
                var generator = SecureGenerator()
                let key = RecoveryKey { $0.key = AgreementKey(random: &generator).publicKey.bytes }
                try backed.ask(backed.leader(), .changeCluster(ChangeCluster { $0.recoveryKey = key }))
                Show.print("one manager with \(size) secrets; updates a second by 16 clients, over \(bench.seconds) s")
                let widths = [16, 16, 8]
                Show.row(["without backups", "with backups", "ratio"], widths)
                for _ in 1...Self.rounds {
                    try awaitBackup(backed)
                    let rates = try [plain, backed].map(rate)
                    Show.row(rates.map { Show.fixed($0, 0) } + [Show.fixed(rates[1] / rates[0], 2)], widths)
                }
            }
        }
    }

    private func awaitBackup(_ cluster: Cluster) throws(Failure) {
        let now = cluster.loop.wallClock
        try Rotate.putSecret("mark-\(now.rawValue)", Rotate.secret("mark"), cluster)
        try cluster.eventually(within: .seconds(300), every: .seconds(1), "no automatic backup is stored") {
            try cluster.status(cluster.leader()).backups?.automatic.contains { $0.taken > now } == true
        }
    }

    private func rate(of cluster: Cluster) throws(Failure) -> Double {
        let load = try Load(cluster, cluster.leader(), clients: 16, asking: Writes(bench: bench).update())
        load.begin()
        let result = try load.measure { () throws(Failure) in cluster.pause(.seconds(bench.seconds)) }
        try load.end()
        guard result.failures == 0 else {
            throw Failure(.unavailable, "\(result.failures) writes failed", why: result.why)
        }
        return Double(result.latencies.count) * 1e9 / Double(result.nanoseconds)
    }
}
