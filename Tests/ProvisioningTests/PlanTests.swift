import Compose
import HostChecks
import Provisioning
import Testing

func hostsFile(_ text: String) throws(ComposeError) -> HostsFile {
    try HostsFile(StackReader.File(name: "f", text: Array(text.utf8)), folder: "/d")
}

/// Hosts that do at once what a plan's step asks.
private struct World {
    struct Machine {
        var package = "", cluster = "", role = "none"
        var isRunning = false, isDrained = false, isReachable = true
    }

    var file: HostsFile
    var machines: [String: Machine] = [:]
    /// The names in the node table.
    var rows: Set<String> = []
    var leader = "m1"
    var hasAutolock = false
    var hasRecoveryKey = false
    /// The cluster's feature level; 0: it is not reported.
    var level = 0
    /// A package whose daemon does not start.
    var broken = "none"
    /// Facts that w1 adds to the true ones, and that replace them.
    var lie = ""

    init(_ hosts: String = "managers: {m1: a1, m2: a2, m3: a3}\nworkers: {w1: a4}") throws {
        file = try hostsFile("package: conclave_1_amd64.deb\n" + hosts)
    }

    private subscript(name: String) -> Machine {
        get { machines[name] ?? Machine() }
        set { machines[name] = newValue }
    }

    private func state(_ name: String) -> HostState {
        let own = self[name]
        var facts = "package=\(own.package.isEmpty ? "" : "installed \(own.package)")\nuptime=9\n"
        guard own.isRunning else { return HostState(HostFacts(facts)) }
        let session = own.cluster.isEmpty ? "" : "any words"
        let counts = #""HasSession":\#(!own.cluster.isEmpty),"OwnTasks":\#(own.isDrained ? 0 : 10)"#
        facts +=
            #"status={"Name":"\#(name)","Node":"id-\#(name)","Cluster":"\#(own.cluster)","Role":"\#(own.role)","State":"\#(session)",\#(counts)}"#
        guard own.role == "manager" else { return HostState(HostFacts(facts + "\n" + (name == "w1" ? lie : ""))) }
        let managers = rows.filter { self[$0].role == "manager" }.sorted()
        let members = managers.map {
            #"{"Node":"id-\#($0)","Voter":true,"Reachable":\#(self[$0].isRunning),"Leader":\#($0 == leader)}"#
        }
        let spare = managers.count { self[$0].isRunning } - managers.count / 2 - 1
        facts +=
            "\n" + #"leader={"Members":[\#(members.joined(separator: ","))],"SurvivableFailures":\#(spare),"#
            + #""Level":\#(level),"HasRecoveryKey":\#(hasRecoveryKey),"#
            + #""Keys":{"Autolock":\#(hasAutolock)}}"#
            + "\nrows="
        facts += rows.sorted().map {
            "id-\($0) \(self[$0].cluster.isEmpty ? "Down" : "Ready") \(self[$0].isDrained ? "Drain" : "Active") \($0) \(self[$0].role == "manager" ? "Reachable" : ""),"
        }.joined()
        return HostState(HostFacts(facts))
    }

    /// The steps until the plan ends, or `maxSteps` steps are taken.
    mutating func run(_ goal: Plan.Goal, maxSteps: Int = 20) -> [String] {
        var steps: [String] = []
        while steps.count < maxSteps {
            let states = Dictionary(
                uniqueKeysWithValues: file.hosts.filter { self[$0.name].isReachable && goal.needsState(of: $0) }.map {
                    ($0, state($0.name))
                })
            guard let text = take(Plan(file, states, hasUnlockKey: true).nextAction(to: goal)) else { break }
            steps.append(text)
            if ["refuse", "wait", "start"].contains(where: text.hasPrefix) { break }
        }
        return steps
    }

    private mutating func take(_ step: Plan.Action) -> String? {
        func install(_ name: String) {
            (self[name].package, self[name].isRunning) = (file.packages[0].version, file.packages[0].version != broken)
        }
        func enter(_ host: HostsFile.Host) {
            (self[host.name].cluster, self[host.name].role) = ("c", host.isManager ? "manager" : "worker")
            rows.insert(host.name)
        }
        switch step {
        case .install(let hosts): for host in hosts { install(host.name) }
        case .upgrade(let host): install(host.name)
        case .found(let host): enter(host)
        case .lock: hasAutolock = true
        case .setRecoveryKey: hasRecoveryKey = true
        case .join(let hosts, _): hosts.forEach(enter)
        case .leave(let host): (self[host.name].cluster, self[host.name].role) = ("", "none")
        case .changeNode(let words, _, _):
            let name = String(words[words.count - 1].dropFirst(3))
            if words[0] == "rm" {
                rows.remove(name)
            } else if words[0] == "update" {
                self[name].isDrained = true
            } else {
                self[name].role = words[0] == "promote" ? "manager" : "worker"
            }
        case .stopped, .start, .restart, .unlock, .wait, .refuse, .done: break
        }
        return Self.text(step)
    }

    private static func text(_ step: Plan.Action) -> String? {
        let verb = "\(step)".prefix { $0 != "(" }
        switch step {
        case .install(let hosts), .join(let hosts, _), .stopped(_, let hosts):
            return "\(verb) " + hosts.map(\.name).joined(separator: ",")
        case .upgrade(let host), .start(let host), .unlock(let host), .lock(let host), .found(let host),
            .leave(let host), .restart(let host), .setRecoveryKey(let host):
            return "\(verb) \(host.name)"
        case .changeNode(let words, _, _): return "\(words[0]) \(words[words.count - 1].dropFirst(3))"
        case .wait(let text), .refuse(let text, _): return "\(verb) \(text)"
        case .done: return nil
        }
    }
}

struct PlanTests {
    private let building = ["install m1,m2,m3,w1", "found m1", "join m2", "join m3", "join w1"]
    private let upgrade = Plan.Goal.upgrade(isForced: false)

    private func built() throws -> World {
        var world = try World()
        _ = world.run(.up)
        return world
    }

    @Test(arguments: 0...5)
    func `a run that is interrupted after any step is finished by the next, and a third changes nothing`(steps: Int)
        throws
    {
        var world = try World()
        #expect(world.run(.up, maxSteps: steps) + world.run(.up) == building)
        #expect(world.run(.up) == [])
    }

    @Test func `a file with an unlock key locks the managers once, when the cluster is whole`() throws {
        var world = try built()
        world.file.unlockKey = "/d/unlock.key"
        #expect(world.run(.up) == ["lock m1"] && world.run(.up) == [])
    }

    @Test func `a file with a recovery key has it set once, as soon as the cluster's level knows it`() throws {
        var world = try built()
        (world.file.recoveryKey, world.level) = ("/d/recovery.key", 13)
        #expect(world.run(.up) == [])
        world.level = 14
        #expect(world.run(.up) == ["setRecoveryKey m1"] && world.run(.up) == [])
    }

    @Test func `another package is installed only by an upgrade, which takes the leader last`() throws {
        var world = try built()
        (world.file.packages[0].version, world.leader) = ("2", "m2")
        #expect(world.run(.up) == [])
        #expect(world.run(upgrade) == ["upgrade m1", "upgrade m3", "upgrade w1", "upgrade m2"])
    }

    @Test func `an upgrade stops at the first host that fails, and the earlier package mends that host`() throws {
        var world = try built()
        (world.file.packages[0].version, world.broken) = ("2", "2")
        #expect(world.run(upgrade) == ["upgrade m2", "start m2"])
        world.file.packages[0].version = "1"
        #expect(world.run(upgrade) == ["upgrade m2"])
    }

    @Test func `an upgrade that would cost the quorum needs force`() throws {
        var world = try World("managers: {m1: a1, m2: a2}\nworkers: {w1: a4}")
        _ = world.run(.up)
        world.file.packages[0].version = "2"
        #expect(world.run(upgrade) == ["refuse the cluster would have no quorum while a manager restarts"])
        #expect(world.run(.upgrade(isForced: true)) == ["upgrade m2", "upgrade w1", "upgrade m1"])
    }

    @Test func `a host that has lost its state replaces its earlier node`() throws {
        var world = try built()
        world.machines["m1"] = nil
        #expect(world.run(.up) == ["install m1", "rm m1", "join m1"])
    }

    @Test func `no second cluster is bootstrapped beside hosts that have one`() throws {
        var world = try built()
        for name in ["m1", "m2", "m3"] { world.machines[name] = nil }
        #expect(world.run(.up).last == "refuse none of the file's managers is a manager of the hosts' cluster")
        world = try built()
        world.machines["m3"]?.cluster = "other"
        #expect(world.run(.up) == ["refuse host m3 belongs to another cluster than m1"])
    }

    @Test func `roles follow the file, promotions first`() throws {
        var world = try built()
        world.file = try World("workers: {m1: a1}\nmanagers: {m2: a2, m3: a3, w1: a4}").file
        #expect(world.run(.up) == ["promote w1", "demote m1"])
    }

    @Test func `a host is drained and demoted before it leaves`() throws {
        var world = try built()
        #expect(world.run(.remove("m1", isForced: false)) == ["update m1", "demote m1", "leave m1", "rm m1"])
        #expect(world.run(.remove("m1", isForced: false)) == [])
        #expect(world.run(.remove("m9", isForced: false)).first?.hasPrefix("refuse neither") == true)
    }

    @Test func `a lost host is removed only by force, and the last manager never`() throws {
        var world = try built()
        world.machines["w1"]?.isReachable = false
        #expect(world.run(.remove("w1", isForced: false)).first?.hasPrefix("refuse the daemon of w1") == true)
        #expect(world.run(.remove("w1", isForced: true)) == ["rm w1"])
        world = try World("managers: {m1: a1}")
        _ = world.run(.up)
        #expect(world.run(.remove("m1", isForced: true)).first?.hasPrefix("refuse no other manager") == true)
    }

    @Test(arguments: [
        #"status={"Name":"w1","Node":"id-w1","Cluster":"c","Role":"manager","Locked":true}"#,
        #"status={"Name":"w1","Node":"id-m2","Cluster":"c","Role":"manager","State":"active"}"#
            + "\nrows=id-m2 Ready Active w1 Leader,",
        #"status={"Name":"x","Cluster":"other"}"#,
    ])
    func `a worker that lies gets no key, changes no other node, and can't prevent a removal`(lie: String) throws {
        var world = try built()
        world.lie = lie
        let steps = world.run(.up)
        #expect(steps.count == 1 && (steps[0].hasPrefix("wait w1") || steps[0].hasPrefix("refuse host w1")))
        #expect(world.run(.remove("m3", isForced: true)) == ["rm m3"])
        #expect(world.run(.remove("w1", isForced: true)) == ["rm w1"])
    }
}
