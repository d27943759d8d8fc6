import Glibc
import Linux
import Meanings
import Model
import Platform

/// Measures a cluster of real daemons on this machine. No figure here is right or wrong: nothing is asserted.
@main
struct Bench {
    static let help = """
        Usage: Tools/bench [WHAT] [OPTIONS]

        Measures a cluster of real daemons on this machine; needs root. All in one run without WHAT.

          rotate      from secret update to its reading by the last task: in processes, and in containers beside
                      Docker Swarm and its rotators
          reads       what watching the tasks' reads adds to that
          starter     what a secret as a variable adds to a task's start, beside a file
          burst       a write beside 200 starting tasks, on a disk that takes 100 ms for a sync
          schedules   an idle leader with 1000 scheduled secrets; writes beside their checks, and beside slow sources
          users       what deciding a user's rights adds to a write; who-can with 1000 users; a laptop's round trips
          report      secret report with 10000 secrets, and the leader's longest turn; only when it is named
          failover    from the loss of the leader, killed, stopped or cut off, to the next write
          reconnect   thousands of workers find a new leader: the time, its loop's stalls, the handshakes' share
          age         stack, heap, descriptors, mounts and CPU of daemons that grow old; only when it is named
          scale       100000 secrets, 10000 services and 10000 tasks, beside a tenth of each; only when it is named
          rollout     what a rollout to 10000 tasks costs the leader, and its longest turn; only when it is named
          backups     what automatic backups cost a manager with 100000 secrets; only when it is named
          idle        what idle workers cost their leader; only when it is named
          updates     one round of --beside etcd, as JSON; only when it is named. So is creations
          codec       the codec alone against libprotobuf; has options of its own
          limits      CPU and memory of each input that has a limit, at three sizes; has options of its own
          resting     an idle leader with 1,000 services, beside another release's; has options of its own
          earlier     most of these measurements, beside another release; has options of its own
          logs        the search for values in logs, and masked reading; has options of its own
          consumers   the volume plugin, and a rollout to its containers beside tasks; has options of its own
          gateway     Docker's API beside Swarm's; has options of its own
          transfer    a dump through port-forward and cp, beside exec; has options of its own
          network     ports, names and networks beside Docker and Swarm; has options of its own

          --beside etcd   writes and failover beside etcd; comes first, and has its own options, such as --rounds
          --beside swarm  deploys, an idle manager and failover beside Docker Swarm; likewise

          --seconds N     of each row of updates and creations (default 3)
          --bytes N       of a value in updates and creations (default 1024)
          --keys N        secrets that updates changes (default 1000)
          --clients N     in each row of updates and creations (default 1, 16 and 64 in turn)
          --rotations N   updates of rotate's processes (default 100)
          --tasks N       process tasks of rotate (default 100; 0 skips them)
          --daemons N     workers that run those tasks (default 10)
          --containers N  of each way in rotate (default 10; 0 skips them)
          --starts N      of a single task in starter (default 20)
          --swaps N       changes of each way with containers, in rotate (default 10)
          --losses N      of each kind in failover (default 20)
          --workers N     light workers of idle and reconnect (default 10000, at most 16384; 0 skips them)
          --divide N      age, scale, rollout, schedules, users and report do an Nth of their work (default 1)
          --dir PATH      where the daemons' directories are made (default /tmp)
          --help          this text

        """

    private static let all = ["rotate", "reads", "starter", "burst", "schedules", "users", "failover", "reconnect"]
    private static let onlyByName = ["age", "updates", "creations", "scale", "rollout", "idle", "report", "backups"]
    private(set) var seconds = 3
    private(set) var valueBytes = 1024
    private(set) var keys = 1000
    private(set) var clients = [1, 16, 64]
    private(set) var rotations = 100
    private(set) var tasks = 100
    private(set) var daemons = 10
    private(set) var containers = 10
    private(set) var losses = 20
    private(set) var starts = 20
    private(set) var swaps = 10
    private(set) var divisor = 1
    var workers = 10_000
    private var parent = "/tmp"
    private var wanted: [String] = []
    let loop = Loop()
    /// This program's own path.
    let program: String
    private let current = Current()

    /// The current clusters, so that an interrupted run can tear them down.
    private final class Current {
        var clusters: [Cluster] = []
    }

    static func main() {
        let words = Array(CommandLine.arguments.dropFirst())
        if words.count == 2, words[0] == "watch" { return Rotate.watchFolder(of: words[1]) }
        if words.count == 2, words[0] == "watch-signal" { return Rotate.watchSignal(for: words[1]) }
        if words.contains("--help") || words.contains("-h") { return Show.note(help) }
        let bench = Bench(words)
        guard getuid() == 0 else {
            Show.note("bench: daemons need to be root")
            exit(4)
        }
        do throws(Failure) {
            try bench.run()
        } catch {
            Show.note("bench: \(error.message)\(error.why.isEmpty ? "" : "\n    why: \(error.why)")")
            exit(1)
        }
    }

    private static func refuseUsage(_ reason: String) -> Never {
        Show.note("bench: \(reason)\n    try: Tools/bench --help")
        exit(2)
    }

    /// Ends the process if the arguments are invalid.
    private init(_ words: [String]) {
        var path = [CChar](repeating: 0, count: 4096)
        let count = unsafe readlink("/proc/self/exe", &path, path.count)
        program = String(decoding: path.prefix(max(0, count)).map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
        var rest = words[...]
        while let word = rest.popFirst() {
            switch word {
            case let name where Self.all.contains(name) || Self.onlyByName.contains(name): wanted.append(word)
            case "--seconds", "--clients", "--rotations", "--tasks", "--losses", "--starts", "--swaps",
                "--workers", "--daemons", "--containers", "--divide", "--bytes", "--keys":
                let least = ["--tasks", "--containers", "--workers"].contains(word) ? 0 : 1
                let most = word == "--bytes" ? StoreLimits.secretBytes - 1 : 100_000_000
                guard let number = rest.popFirst().flatMap({ Int($0) }), (least...most).contains(number) else {
                    Self.refuseUsage("\(word) takes a number from \(least) to \(most)")
                }
                if word == "--seconds" { seconds = number }
                if word == "--bytes" { valueBytes = number }
                if word == "--keys" { keys = number }
                if word == "--clients" { clients = [number] }
                if word == "--rotations" { rotations = number }
                if word == "--tasks" { tasks = number }
                if word == "--daemons" { daemons = number }
                if word == "--containers" { containers = number }
                if word == "--losses" { losses = number }
                if word == "--starts" { starts = number }
                if word == "--divide" { divisor = number }
                if word == "--swaps" { swaps = number }
                if word == "--workers" { workers = min(number, StoreLimits.workers) }
            case "--dir":
                guard let path = rest.popFirst(), path.hasPrefix("/") else {
                    Self.refuseUsage("--dir takes an absolute path")
                }
                parent = path
            default: Self.refuseUsage("\(word) is neither a measurement nor an option")
            }
        }
        if wanted.isEmpty { wanted = Self.all }
    }

    private func run() throws(Failure) {
        do throws(SystemError) {
            for signal in [SIGINT, SIGTERM] {
                try loop.onSignal(signal) { [current] in
                    while let cluster = current.clusters.popLast() { cluster.tearDown() }
                    exit(130)
                }
            }
        } catch {
            throw Failure(.unspecified, "signals can't be watched", why: "\(error)")
        }
        Show.print("load \(Clock.load); \(sysconf(Int32(_SC_NPROCESSORS_ONLN))) processors; \(syncTime())")
        for name in wanted {
            switch name {
            case "updates", "creations": try Writes(bench: self).run(isUpdate: name == "updates")
            case "scale": try Scale(bench: self).run()
            case "rollout": try Scale(bench: self).runRollouts()
            case "backups": try BackupCost(bench: self).run()
            case "idle": try Scale(bench: self).runIdle()
            case "rotate": try Rotate(bench: self).run()
            case "starter": try StarterCost(bench: self).run()
            case "burst": try Burst(bench: self).run()
            case "reads": try WatchedReads(bench: self).run()
            case "schedules": try ScheduledSecrets(bench: self).run()
            case "report": try ReportTime(bench: self).run()
            case "users": try Users(bench: self).run()
            case "age": try Age.run(self)
            case "reconnect": if workers > 0 { try Reconnect(bench: self).run() }
            default: try Failover(bench: self).run()
            }
        }
        Show.print("")
        Show.print("load \(Clock.load) at the end")
    }

    /// Gives `body` a cluster in a new folder, and removes the folder and its processes however `body` ends.
    func withCluster(_ body: (Cluster) throws(Failure) -> Void) throws(Failure) {
        let folder = program[..<(program.lastIndex(of: "/") ?? program.startIndex)]
        let cluster = try Cluster(loop, in: parent, program: "\(folder)/conclaved")
        current.clusters.append(cluster)
        defer { current.clusters.popLast()?.tearDown() }
        try body(cluster)
    }

    /// Gives `body` a cluster of three managers and one worker, and that worker's container engine.
    func withEngine(_ body: (Cluster, EngineHost) throws(Failure) -> Void) throws(Failure) {
        try withCluster { (cluster) throws(Failure) in
            let engine = try EngineHost(loop, folder: "\(cluster.base)/engine")
            cluster.engine = engine
            try cluster.form(managers: 3, workers: 1)
            try cluster.eventually("the worker has no container runner") {
                guard case .nodes(let list)? = try cluster.ask(cluster.nodes[0], .listNodes(ListObjects())).result
                else { return false }
                return list.nodes.contains { $0.node?.description?.runners.contains("container") == true }
            }
            try body(cluster, engine)
        }
    }

    /// The speed of the disk under test: the median of 50 small synced appends.
    private func syncTime() -> String {
        var path = Array("\(parent)/conclave-bench-XXXXXX".utf8CString)
        let file = unsafe mkstemp(&path)
        guard file >= 0 else { return "no file can be made in \(parent)" }
        defer {
            close(file)
            unsafe unlink(path)
        }
        let block = [UInt8](repeating: 1, count: 4096)
        var times = Sample()
        for _ in 0..<50 {
            let begin = Clock.nanoseconds
            guard unsafe write(file, block, block.count) == block.count, fdatasync(file) == 0 else { break }
            times.add(Clock.nanoseconds - begin)
        }
        return "4 KiB synced in \(parent) in \(Show.milliseconds(times.quantile(0.5))) ms"
    }
}
