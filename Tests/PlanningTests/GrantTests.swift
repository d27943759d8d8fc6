import Bytes
import Meanings
import Model
import Queries
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport

private let secretID = SecretID(high: 9, low: 1)

extension World {
    /// Three nodes, of which the first two are in the grant `web` with the config `c`.
    fileprivate init(grant edit: (inout ServiceSpec) -> Void) {
        self.init(nodes: 3)
        for (number, name) in [(1, "c"), (2, "d")] {
            let id = ConfigID(high: 8, low: UInt64(number))
            run(.createConfig(CreateConfig { ($0.id, $0.spec, $0.data) = (id, ConfigSpec { $0.name = name }, [1]) }))
        }
        var spec = Self.grant()
        edit(&spec)
        create(spec)
    }

    fileprivate static func grant(nodes: [UInt64] = [1, 2], config: String = "c") -> ServiceSpec {
        var file = ConfigReference {
            ($0.configID, $0.configName) = (ConfigID(high: 8, low: config == "c" ? 1 : 2), config)
        }
        file.target = FileTarget { $0.name = "file" }
        var spec = ServiceSpec { ($0.name, $0.global, $0.task) = ("web", GlobalMode(), TaskSpec()) }
        spec.task?.program = ProgramSpec { ($0.configs, $0.reaction) = ([file], Reaction { $0.verify = ["check"] }) }
        spec.task?.grant = GrantSpec { $0.nodes = nodes.map { "\(node($0))" } }
        return spec
    }

    fileprivate mutating func demand(_ volumes: [String], on number: UInt64, hasPlugin: Bool = true) {
        let positions = volumes.map { GrantPosition(grant: "web", volume: $0) }
        demands[Self.node(number)] = GrantDemands { ($0.positions, $0.hasPlugin) = (positions, hasPlugin) }
        plan()
    }

    /// Every folder confirms its versions; those of the volumes `used` have a consumer.
    fileprivate mutating func attend(_ used: [String], _ edit: (inout FolderStatus) -> Void = { _ in }) {
        for task in folders {
            var folder = FolderStatus {
                ($0.count, $0.revision) = (used.contains(task.volume) ? 1 : 0, task.serviceRevision)
            }
            edit(&folder)
            observed[task.id] = TaskStatus { ($0.state, $0.folder) = (.running, folder) }
        }
        report()
    }

    fileprivate var folders: [StoredTask] { store.allTasks.filter(\.isActive).sorted { Position($0) < Position($1) } }
    fileprivate var places: [String] { folders.map { "\(store.node($0.nodeID)?.name ?? "")/\($0.volume)" } }
    fileprivate var folderVersions: [UInt64] { folders.flatMap { store.taskVersions.versions(for: $0).map(\.version) } }
}

@Suite struct GrantTests {
    @Test(arguments: [
        (GrantHold.unspecified, ["n1/a", "n2/"]), (.always, ["n1/", "n1/a", "n2/"]), (.onDemand, ["n1/a"]),
    ])
    func `only a grant's nodes get folders, once they have stated their demands`(hold: GrantHold, places: [String]) {
        var world = World(grant: { $0.task?.grant?.hold = hold })
        world.plan()
        #expect(world.places.isEmpty)
        world.demand(["a"], on: 1)
        world.demand([], on: 2, hasPlugin: false)
        world.demand(["", "a"], on: 3, hasPlugin: false)
        #expect(world.places == places)
    }

    @Test func `a folder outlasts a drain and a silent node, and holds back old versions`() {
        var world = World(grant: { _ in })
        world.demand(["a"], on: 2)
        world.attend(["a"])
        let folder = world.folders.map(\.id)
        world.set(2, .drain)
        world.set(2, .down)
        world.demands = [:]
        world.plan()
        #expect(world.folders.map(\.id) == folder)
        #expect(
            world.store.deliveries.taskBehind(on: .config(configID), observed: world.observed, ledger: world.ledger)
                != nil)
    }

    @Test func `a node loses its folders with the entry that takes its label`() {
        var world = World(grant: { $0.task?.placement = Placement { $0.constraints = ["node.labels.out!=yes"] } })
        for number: UInt64 in 1...2 { world.demand(["a"], on: number) }
        world.label(1, "out", "yes")
        #expect(world.places == ["n2/a"])
        world.demand(["b"], on: 1)
        #expect(world.places == ["n2/a"])
    }

    @Test func `a node that keeps changing its demands gets a bounded number of folders`() {
        var world = World(grant: { _ in })
        for round in 0..<3 {
            world.demand((0..<200).map { "v\(round)-\($0)" }, on: 2)
            world.demands = [:]
            world.finish(world.folders, as: .shutdown)
        }
        #expect(world.store.allTasks.count == GrantLimits.positionsPerNode)
        world.now = world.now.adding(milliseconds: GrantLimits.countedMilliseconds)
        world.plan()
        #expect(world.store.allTasks.isEmpty)
    }

    @Test func `a folder that has failed is made again after a delay`() {
        var world = World(grant: { _ in })
        world.demand(["a"], on: 1)
        world.finish(world.folders, as: .rejected)
        #expect(world.places.isEmpty)
        world.now = world.wakeAt ?? world.now
        world.plan()
        #expect(world.folders.map(\.failures) == [1])
    }

    @Test func `a folder's problem keeps its age through the retries`() {
        var world = World(grant: { _ in })
        world.demand(["a"], on: 1)
        let began = world.now
        for _ in 0..<4 {
            world.finish(world.folders, as: .rejected)
            #expect(world.problems.filter { $0.knownCode == .grantFolderFailed }.map(\.since) == [began])
            world.now = world.now.adding(milliseconds: 300_000)
            world.plan()
        }
    }

    @Test func `a folder that a full disk has refused is made again, after delays that grow to a minute`() {
        var world = World(grant: { _ in })
        world.demand(["a"], on: 1)
        for seconds: UInt64 in [1, 2, 4, 8, 16, 32, 60, 60] {
            for folder in world.folders {
                world.finish(folder) { ($0.state, $0.fault) = (.rejected, Fault(.diskFailed, text: "no space")) }
            }
            world.now = world.now.adding(milliseconds: seconds * 1000 - 1)
            world.plan()
            #expect(world.folders.isEmpty && world.store.folderCount(of: World.service) == 1)
            world.now = world.now.adding(milliseconds: 1)
            world.plan()
            #expect(world.folders.count == 1 && world.store.folderCount(of: World.service) == 1)
        }
    }

    @Test func `the canary is a folder with a consumer, whose crash rolls the version back`() {
        var world = World(grant: { _ in })
        world.demand(["a", "b", "c"], on: 1)
        world.attend(["b"])
        world.roll(canary: 1)
        world.attend(["b"])
        #expect(world.folderVersions == [1, 2, 1])
        let shown = world.store.taskVersions.versions(for: world.folders[1])
        world.attend([]) { ($0.failure, $0.failedWith) = ("container x exited with 1", shown) }
        #expect(
            world.folderVersions == [1, 1, 1]
                && world.rollout.message == "grant web, volume b, on n1: container x exited with 1")
    }

    @Test func `folders without consumers do not pass for a canary`() {
        var world = World(grant: { _ in })
        world.demand(["a", "b"], on: 1)
        world.attend([])
        world.roll(canary: 1) { $0.monitorMilliseconds = 0 }
        for _ in 0..<3 { world.attend([]) }
        #expect(world.rollout.state == .paused && world.store.config(configID)?.completed == 1)
    }

    @Test func `an update changes folders in place, and its rollback does not bring a node back`() throws {
        var world = World(grant: { _ in })
        for number: UInt64 in 1...2 { world.demand(["a"], on: number) }
        world.attend(["a"])
        let ids = world.folders.map(\.id)
        world.update(World.grant(nodes: [1], config: "d"))
        let added = try world.store.findConfig("d").source
        #expect(world.store.tasks(using: added).map(\.id) == [ids[0]])
        world.ledger[ids[0]] = [HeldVersion { ($0.source, $0.version, $0.stage, $0.error) = (added, 1, .failed, "no") }]
        world.plan()
        world.attend(["a"])
        #expect(world.status?.state == .rollbackCompleted && world.status?.message == "on n1: no")
        #expect(world.spec == World.grant(nodes: [1]) && world.folders.map(\.id) == [ids[0]])
        #expect(world.store.users(of: added).isEmpty)
    }

    @Test func `old credentials may go only when every consumer has started after the swap`() throws {
        var world = World(grant: { _ in })
        world.demand(["a"], on: 1)
        let (folder, grant) = (world.folders[0], try world.store.findGrant("web"))
        let verdicts = [0, 4, 6].map { (second: UInt64) in
            world.attend(["a"]) { $0.consumers = [Consumer(name: "x", started: Timestamp(seconds: second))] }
            world.ledger[folder.id]?[0].swapped = Timestamp(seconds: 5)
            let view = PlanView(
                store: world.store, observed: world.observed, time: world.now, begun: world.now, ledger: world.ledger)
            return GrantSupervisor(grant, view).hasOnlyNewConsumers(folder, of: [.config(configID)])
        }
        #expect(verdicts == [false, false, true])
    }

    @Test func `a grant and a service may share a name, and neither becomes the other`() throws {
        var world = World(grant: { _ in })
        let other = ServiceID(high: 51, low: 1)
        world.create(World.global(), id: other)
        #expect(try world.store.findService("web").id == other && world.store.findGrant("web").id == World.service)
        for name in ["grant:web", "\(World.service)"] { #expect((try? world.store.findService(name)) == nil) }
        let changed = world.run(.updateService(UpdateService { ($0.id, $0.spec) = (other, World.grant()) }))
        #expect(changed.failure?.code == .invalid)
        let removed = world.run(.removeConfig(RemoveConfig { $0.id = configID }))
        #expect(removed.failure?.message == "config 'c' is in use by the following grant: web")
    }

    @Test func `a grant has files in one folder, and nothing of a program`() {
        var world = World(grant: { _ in })
        let secret = SecretReference {
            ($0.secretID, $0.secretName, $0.target) = (secretID, "s", FileTarget { $0.name = "file" })
        }
        let edits: [(String, (inout ProgramSpec) -> Void)] = [
            ("needs a secret", { $0.configs = [] }), ("settings of a service", { $0.command = ["sh"] }),
            ("only files", { $0.configs[0].target?.name = "/etc/x" }),
            ("only files", { $0.configs[0].target = FileTarget(variable: "X") }),
            ("conflicting target", { $0.secrets = [secret] }), ("restarted", { $0.reaction?.restart = true }),
        ]
        for (words, edit) in edits {
            var spec = World.grant()
            var program = spec.task?.program ?? ProgramSpec()
            edit(&program)
            spec.task?.program = program
            let outcome = world.run(.updateService(UpdateService { ($0.id, $0.spec) = (World.service, spec) }))
            #expect(outcome.failure?.message.contains(words) == true, "\(words)")
        }
    }

    @Test func `the status names a failed folder`() {
        var world = World(grant: { _ in })
        world.demand(["a"], on: 1)
        var change = TaskChange { $0.id = world.folders[0].id }
        change.status = TaskStatus { ($0.state, $0.error) = (.failed, "no space") }
        world.run(.changeTasks(ChangeTasks { $0.changes = [change] }))
        #expect(world.problems.map(\.sentence) == ["a folder of grant web has failed on n1: no space"])
    }
}
