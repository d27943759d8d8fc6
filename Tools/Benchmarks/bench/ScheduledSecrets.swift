import DaemonTools
import Meanings
import Model
import Wire

/// What scheduled secrets cost an idle leader, and whether their checks or slow sources delay a request.
struct ScheduledSecrets {
    var bench: Bench
    private static let slowSeconds = 10
    private static let widths = [44, 12, 12]

    func run() throws(Failure) {
        Show.print("")
        Show.print("schedules: three managers; a slow source takes \(Self.slowSeconds) s")
        try bench.withCluster { (cluster) throws(Failure) in
            try installSource("quick", "echo value", in: cluster)
            try installSource("slow", "sleep \(Self.slowSeconds); echo value", in: cluster)
            cluster.variables = ["CONCLAVED_HOOK_DIR=\(cluster.base)/hooks"]
            try cluster.form(managers: 3)
            try measureIdleness(cluster, cluster.leader())
            try measureChecks(cluster)
            try measureSlowSources(cluster, cluster.leader())
        }
    }

    private func measureIdleness(_ cluster: Cluster, _ leader: Cluster.Node) throws(Failure) {
        Show.print("")
        Show.row(["an idle leader, for \(10 * bench.seconds) s", "% of a core"], Self.widths)
        for count in [0, max(1, 1000 / bench.divisor)] {
            let names = (0..<count).map { "idle-\($0)" }
            try createSecrets(names, from: "quick", cluster, leader)
            try awaitValues(names, cluster, leader)
            cluster.pause(.seconds(bench.seconds))
            let begin = Clock.nanoseconds
            let before = try Footprint(of: leader).nanoseconds
            cluster.pause(.seconds(10 * bench.seconds))
            let share = Double(try Footprint(of: leader).nanoseconds - before) / Double(Clock.nanoseconds - begin)
            Show.row(["with \(count) scheduled secrets", Show.fixed(100 * share, 2)], Self.widths)
        }
    }

    /// A new leader tries all credentials at once. Each check here takes about the processor time of a client's login.
    private func measureChecks(_ cluster: Cluster) throws(Failure) {
        let count = max(1, 1000 / bench.divisor)
        let tally = "\(cluster.base)/checks"
        try cluster.loop.runToEnd(["/usr/bin/install", "-m", "666", "/dev/null", tally])
        Show.print("")
        Show.row(["a write at a new leader", "p50 ms", "p99 ms"], Self.widths)
        for isChecked in [false, true] {
            if isChecked {
                let script = "i=0; while [ $i -lt 10000 ]; do i=$((i + 1)); done; echo >>\(tally)"
                try installSource("quick", script, as: "check", in: cluster)
            }
            let former = try cluster.leader()
            try cluster.stop(former)
            try cluster.start(former.name)
            let leader = try cluster.leader()
            let begin = Clock.nanoseconds
            var times = Sample()
            var number = isChecked ? 200_000 : 100_000
            repeat {
                cluster.pause(.milliseconds(10))
                let asked = Clock.nanoseconds
                _ = try cluster.ask(leader, Secrets.secret(1024)(number))
                times.add(Clock.nanoseconds - asked)
                number += 1
            } while Clock.nanoseconds - begin < (isChecked ? 240 : 5) * 1_000_000_000
                && smallFile(tally).utf8.count < count
            let seconds = Show.fixed(Double(Clock.nanoseconds - begin) / 1e9, 1)
            let title = isChecked ? "beside \(smallFile(tally).utf8.count) checks, in \(seconds) s" : "without checks"
            Show.row([title] + [0.5, 0.99].map { Show.milliseconds(times.quantile($0)) }, Self.widths)
        }
        try cluster.loop.runToEnd(["/bin/rm", "\(cluster.base)/hooks/quick/check"])
    }

    private func measureSlowSources(_ cluster: Cluster, _ leader: Cluster.Node) throws(Failure) {
        Show.print("")
        Show.row(["", "p50 ms", "max ms"], Self.widths)
        for count in [0, max(1, 20 / bench.divisor)] {
            let slow = (0..<count).map { "slow-\($0)" }
            let begin = Clock.nanoseconds
            try createSecrets(slow, from: "slow", cluster, leader)
            try timeRow("a write, beside \(count) slow sources") { (number) throws(Failure) in
                _ = try cluster.ask(leader, Secrets.secret(1024)(1000 * count + number))
            }
            try timeRow("a quick source, beside \(count) slow sources") { (number) throws(Failure) in
                try createSecrets(["quick-\(count)-\(number)"], from: "quick", cluster, leader)
                try awaitValues(["quick-\(count)-\(number)"], cluster, leader)
            }
            guard count > 0 else { continue }
            try awaitValues(slow, cluster, leader)
            Show.row(["all \(count) slow sources", "", Show.milliseconds(Clock.nanoseconds - begin)], Self.widths)
        }
    }

    private func timeRow(_ title: String, _ work: (Int) throws(Failure) -> Void) throws(Failure) {
        var times = Sample()
        for number in 0..<20 {
            let begin = Clock.nanoseconds
            try work(number)
            times.add(Clock.nanoseconds - begin)
        }
        Show.row([title, Show.milliseconds(times.quantile(0.5)), Show.milliseconds(times.quantile(1))], Self.widths)
    }

    private func installSource(_ name: String, _ script: String, as program: String = "obtain", in cluster: Cluster)
        throws(Failure)
    {
        let line = #"printf '#!/bin/sh\n%s\n' "$0" | install -D /dev/stdin "$1""#
        try cluster.loop.runToEnd(["/bin/sh", "-c", line, script, "\(cluster.base)/hooks/\(name)/\(program)"])
    }

    private func createSecrets(_ names: [String], from source: String, _ cluster: Cluster, _ leader: Cluster.Node)
        throws(Failure)
    {
        for (number, name) in names.enumerated() {
            var spec = SecretSpec { $0.name = name }
            spec.driver = Driver { $0.name = source }
            spec.rotation = RotationSpec { $0.schedule = number.isMultiple(of: 2) ? "30d" : "0 3 1 1 *" }
            _ = try cluster.ask(leader, .putSecret(PutSecret { $0.spec = spec }))
        }
    }

    private func awaitValues(_ names: [String], _ cluster: Cluster, _ leader: Cluster.Node) throws(Failure) {
        let deadline = Clock.nanoseconds + 600_000_000_000
        for name in names {
            while true {
                let reply = try cluster.ask(leader, .listSecrets(ListObjects { $0.references = [name] }))
                if case .secrets(let list)? = reply.result, list.secrets.first?.secret?.lastRotation != nil { break }
                guard Clock.nanoseconds < deadline else { throw Failure(.timedOut, "\(name) got no value") }
                cluster.pause(.milliseconds(2))
            }
        }
    }
}
