import Compose
import HostChecks
import Provisioning
import Testing

/// A running cluster of an earlier release, whose hosts do at once what an upgrade's step asks. It records an issue
/// whenever a step is unsafe.
struct OlderCluster {
    struct Machine {
        var package: String
        var isRunning = true, isReachable = true, isLocked = false, isPaused = false, isCopied = false
        var staged = ""
        var copies: [String] = []
        /// The `hold-level` with which its daemon was started.
        var held: Int?
        /// Further facts, which replace the others.
        var facts = ""

        var level: Int { (Int(package.split(separator: ".")[1]) ?? 0) + 2 }
    }

    static let managers = ["m1", "m2", "m3"]
    static let workers = ["w1", "w2", "w3"]

    var file: HostsFile
    var level: Int
    private var machines: [String: Machine] = [:]
    /// The result of trying the key on each manager.
    var trial = StoppedUpgrade.KeyTrial.notLocked
    /// Whether the daemon of the file's package fails to start.
    var isPackageBroken = false

    init(_ package: String = "0.10.0-1") throws {
        let hosts = "managers: {m1: a1, m2: a2, m3: a3}\nworkers: {w1: a4, w2: a5, w3: a6}"
        file = try hostsFile("package: conclave_0.12.0-1_amd64.deb\n" + hosts)
        level = Machine(package: package).level
        for name in Self.managers + Self.workers { machines[name] = Machine(package: package) }
    }

    subscript(name: String) -> Machine {
        get { machines[name] ?? Machine(package: "") }
        set { machines[name] = newValue }
    }

    var states: [HostsFile.Host: HostState] {
        Dictionary(uniqueKeysWithValues: file.hosts.filter { self[$0.name].isReachable }.map { ($0, state($0.name)) })
    }

    var upgrade: StoppedUpgrade { StoppedUpgrade(file, states) }

    // MARK: - Reporting

    private var serving: [String] { Self.managers.filter { self[$0].isRunning && !self[$0].isLocked } }

    private func isReady(_ name: String) -> Bool {
        let levels = serving.map { self[$0].level } + [self[name].level]
        return self[name].isRunning && !(levels.contains { $0 < 13 } && levels.contains { $0 > 13 })
    }

    private func state(_ name: String) -> HostState {
        let own = self[name]
        let isManager = Self.managers.contains(name)
        var facts = """
            package=installed \(own.package)
            uptime=9
            directory=/s
            identity=8 \(isManager ? level - 1 : 2)
            state-bytes=1000000
            room=1000000000
            process=\(own.isRunning ? 7 : 0)
            marks=\(own.isPaused ? "paused" : "") \(own.isCopied ? "copied" : "")
            staged=\(own.staged)
            copies=\(own.copies.map { "/s.copy-of-\($0)," }.joined(separator: " "))

            """
        if own.isRunning {
            let session = own.level < 12 ? "" : #""HasSession":\#(isReady(name)),"#
            facts +=
                #"status={\#(session)"Name":"\#(name)","Node":"id-\#(name)","Cluster":"c","Locked":\#(own.isLocked),"#
            facts += #""Role":"\#(isManager ? "manager" : "worker")"}"# + "\n"
        }
        if serving.contains(name), serving.count > 1 { facts += leaderFacts }
        return HostState(HostFacts(facts + own.facts))
    }

    private var leaderFacts: String {
        let members = Self.managers.map {
            #"{"Node":"id-\#($0)","Name":"\#($0)","Voter":true,"Reachable":\#(serving.contains($0)),"#
                + #""Leader":\#($0 == "m1"),"Level":\#(self[$0].held ?? self[$0].level)}"#
        }
        let all = Self.managers + Self.workers
        let rows = all.map {
            "id-\($0) \(isReady($0) ? "Ready" : "Down") Active \($0) \(Self.managers.contains($0) ? "Reachable" : ""),"
        }
        return """
            leader={"Members":[\(members.joined(separator: ","))],"SurvivableFailures":\(serving.count - 2)}
            rows=\(rows.joined())
            versions=\(all.map { "id-\($0) \(self[$0].package.dropLast(2))," }.joined(separator: " "))

            """
    }

    // MARK: - Acting

    /// One run of the command: its steps until the plan ends, a step fails, or `maxSteps` steps are taken.
    mutating func run(_ goal: Plan.Goal = .upgrade(isForced: false), maxSteps: Int = 40) -> [String] {
        var steps: [String] = []
        var trials: [HostsFile.Host: StoppedUpgrade.KeyTrial] = [:]
        while steps.count < maxSteps {
            switch Plan(file, states, hasUnlockKey: trial == .opens, keyTrials: trials).nextAction(to: goal) {
            case .stopped(let step, let hosts):
                steps.append("\(step) " + hosts.map(\.name).joined(separator: ","))
                for host in hosts {
                    if step == .tryKey { trials[host] = trial }
                    take(step, on: host.name)
                }
                if step == .resume, hosts.contains(where: { !self[$0.name].isRunning }) { return steps + ["failed"] }
            case .upgrade(let host):
                steps.append("upgrade \(host.name)")
                self[host.name].package = file.packages[0].version
                start(host.name)
            case .restart(let host):
                steps.append("restart \(host.name)")
                start(host.name)
            case .unlock(let host):
                steps.append("unlock \(host.name)")
                for name in Self.managers { self[name].isLocked = false }
            case .done: return steps
            case .refuse(let why, _): return steps + ["refuse \(why)"]
            case let other: return steps + ["\(other)"]
            }
        }
        return steps
    }

    mutating func take(_ step: StoppedUpgrade.Step, on name: String) {
        switch step {
        case .tryKey: break
        case .stage: self[name].staged = file.packages[0].version
        case .pause:
            self[name].isCopied = self[name].isCopied && !self[name].isRunning
            self[name].isPaused = true
            self[name].isRunning = false
        case .copy:
            #expect(!self[name].isRunning, "\(name) is copied while it runs")
            self[name].copies.append(self[name].package)
            self[name].isCopied = true
        case .install:
            #expect(self[name].isPaused && self[name].isCopied, "\(name) is upgraded without a copy")
            self[name].package = self[name].staged
            self[name].facts = ""
        case .resume:
            self[name].isPaused = false
            self[name].isCopied = false
            self[name].staged = ""
            start(name)
        }
    }

    private mutating func start(_ name: String) {
        self[name].isRunning = !isPackageBroken || self[name].package != file.packages[0].version
        self[name].held = nil
        guard Self.managers.contains(name) else { return }
        self[name].isLocked = trial != .notLocked
        guard self[name].level > 13, level < 13 else { return }
        #expect(machines.values.allSatisfy { $0.level >= 13 }, "\(name) starts beside an old node")
        if Self.managers.count(where: { self[$0].isRunning }) > 1 { level = 13 }
    }
}
