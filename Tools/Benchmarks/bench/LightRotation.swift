import Bytes
import DaemonTools
import Glibc
import Linux
import Model
import Platform
import Wire

/// The time from sending `secret update` until the last of thousands of light workers has published the new value, and
/// what that costs the leader.
///
/// The workers open their values one after another on one processor, which they may share with the managers. The
/// leader's processor time tells what would remain with a host for each.
struct LightRotation {
    private var bench: Bench

    private static let valueBytes = 1024
    /// A rotation takes seconds here, so there are fewer than with processes.
    private static let maxRotations = 20

    init(bench: Bench) {
        self.bench = bench
        // More workers with tasks, and their managers, overload the machine: leases lapse, and the leader loses its term.
        self.bench.workers = min(bench.workers, 1500 * sysconf(Int32(_SC_NPROCESSORS_ONLN)))
    }

    func run() throws(Failure) {
        let rotations = min(bench.rotations, Self.maxRotations)
        Show.print("")
        Show.print(
            "secret update of 1 KiB: \(rotations) times, three managers, \(bench.workers) light workers,"
        )
        Show.print(
            "each with a TCP session and a task in memory; asked of a follower; from the request, in ms")
        Show.print("")
        let fleet = LightFleet(bench: bench)
        try fleet.withWorkers { (cluster, _) throws(Failure) in
            try Rotate.putSecret("bench", Self.value(0), cluster)
            var spec = ServiceSpec()
            spec.name = "bench"
            spec.global = GlobalMode()
            spec.task = Rotate.task(["/bin/true"], secret: "bench")
            try cluster.ask(cluster.nodes[0], .putService(PutService { $0.spec = spec }))
            try awaitVersion(1, fleet, cluster)
            try cluster.eventually(within: LightFleet.timeout, "not all tasks run: \(describe(cluster))") {
                cluster.pause(.milliseconds(500))
                return try cluster.status(cluster.leader()).tasksRunning == UInt64(bench.workers)
            }
            let before = fleet.tally.handshakes.values.reduce(0, +)
            try measure(rotations, fleet, cluster)
            // An overloaded machine loses sessions, and then the figures include the workers' return.
            Show.print(
                "handshakes meanwhile: \(fleet.tally.handshakes.values.reduce(0, +) - before); \(describe(cluster))")
        }
    }

    private func measure(_ rotations: Int, _ fleet: LightFleet, _ cluster: Cluster) throws(Failure) {
        var (answered, published, workers) = (Sample(), Sample(), Sample())
        var (leader, loop, confirming, idle) = (Sample(), Sample(), Sample(), Sample())
        for number in 1...rotations {
            let (asked, pid) = (try cluster.follower(), try cluster.leader().process?.pid ?? 0)
            func leaderTimeInASecond() -> UInt64 {
                let before = Clock.processor(of: pid)
                cluster.pause(.seconds(1))
                return max(before, Clock.processor(of: pid)) - before
            }
            idle.add(leaderTimeInASecond())
            let replace = ReplaceSecret {
                $0.reference = "bench"
                $0.value = Self.value(number)
            }
            let (used, usedOnLoop, own) = (Clock.processor(of: pid), Clock.loopProcessor(of: pid), Clock.ownProcessor)
            let begin = Clock.nanoseconds
            try cluster.ask(asked, .replaceSecret(replace), timeout: LightFleet.timeout)
            answered.add(Clock.nanoseconds - begin)
            try awaitVersion(UInt64(number) + 1, fleet, cluster)
            published.add(Clock.nanoseconds - begin)
            workers.add(Clock.ownProcessor - own)
            leader.add(max(used, Clock.processor(of: pid)) - used)
            loop.add(max(usedOnLoop, Clock.loopProcessor(of: pid)) - usedOnLoop)
            confirming.add(leaderTimeInASecond())
            // The confirmations of one rollout are not measured with the next one.
            try awaitConfirmations(asked, cluster)
        }
        Rotate.showTable([
            ("answered", answered), ("published by the last worker", published),
            ("processor time of the workers", workers), ("processor time of the leader", leader),
            ("of that on its loop", loop), ("the leader's in the next second", confirming),
            ("the leader's in the second before", idle),
        ])
    }

    private func awaitVersion(_ version: UInt64, _ fleet: LightFleet, _ cluster: Cluster) throws(Failure) {
        var count: Int { fleet.tally.shown[version]?.count ?? 0 }
        guard bench.loop.run(until: { count >= bench.workers }, limit: LightFleet.timeout) else {
            throw Failure(
                .timedOut, "version \(version) reached only \(count) workers",
                why: cluster.nodes.map { smallFile($0.log) }.joined())
        }
    }

    private func awaitConfirmations(_ asked: Cluster.Node, _ cluster: Cluster) throws(Failure) {
        var running: ShownRollout?
        var complaint: String {
            let waiting = running?.waiting.map { "\($0)\n" } ?? []
            return "only \(running?.confirmed ?? 0) of \(running?.tasks ?? 0) tasks confirmed the value; "
                + "\(describe(cluster))\n"
                + (waiting + cluster.nodes.map { smallFile($0.log) }).joined()
        }
        try cluster.eventually(within: LightFleet.timeout, complaint) {
            cluster.pause(.milliseconds(200))
            let reply = try cluster.ask(asked, .listRollouts(ListObjects()))
            guard case .rollouts(let list)? = reply.result else { return false }
            running = list.rollouts.first { $0.rollout?.state == .running }
            return running == nil
        }
    }

    private func describe(_ cluster: Cluster) -> String {
        guard let status = try? cluster.status(cluster.leader()) else { return "no leader answers" }
        return "term \(status.term.rawValue), \(status.nodesReady) nodes ready, \(status.tasksRunning) tasks running"
    }

    static func value(_ number: Int) -> SecretBox {
        Rotate.secret(String(repeating: "\(number) ", count: valueBytes).prefix(valueBytes))
    }
}
