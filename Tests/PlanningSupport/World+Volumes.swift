import Meanings
import Model
import Reporting
import Store
import Wire

@testable import Planning

extension World {
    /// Nodes with container engines, at the given feature level.
    init(engines: UInt64, level: UInt32 = FeatureLevel.own) {
        self.init(nodes: engines, level: level)
        for number in 1...engines { report(number, volumes: []) }
    }

    /// Makes a node ready, with these volumes in its engine.
    ///
    /// - Parameter places: if given, the node reports on places, and the test gives its proofs.
    mutating func report(
        _ number: UInt64, volumes: [String], remote: [String] = [], places: [PlaceFacts]? = nil,
        kept: [KeptVolume] = [],
        disk: UInt64 = 1
    ) {
        var observation = NodeObservation { $0.id = Self.node(number) }
        observation.status = NodeStatus { ($0.state, $0.since) = (.ready, now) }
        observation.description = NodeDescription {
            ($0.hostname, $0.runners, $0.level) = ("n\(number)", ["process", "container"], FeatureLevel.own)
            $0.volumes = NodeVolumes { ($0.local, $0.remote) = (volumes, remote) }
            $0.places = places.map { rows in NodePlaces { ($0.rows, $0.kept) = (rows, kept) } }
        }
        observation.description?.places?.keptDisk = disk
        observation.description?.places?.answered = store.node(Self.node(number))?.askedAt ?? .zero
        silent.remove(observation.id)
        if places == nil { scriptedProvers.remove(observation.id) } else { scriptedProvers.insert(observation.id) }
        run(.observeNodes(ObserveNodes { $0.nodes = [observation] }))
    }

    static func database(
        _ source: String = "data", replicas: UInt64 = 1, name: String = "web", edit: (inout Mount) -> Void = { _ in }
    ) -> ServiceSpec {
        var spec = spec(replicas: replicas, update: config(monitor: 500))
        var mount = Mount { ($0.type, $0.source, $0.target) = (source.hasPrefix("/") ? .bind : .volume, source, "/d") }
        edit(&mount)
        spec.name = name
        spec.task?.container = ContainerSpec { $0.image = "db" }
        spec.task?.program?.mounts = [mount]
        return spec
    }

    /// Gives a node so much other work that the scheduler would avoid it.
    mutating func crowd(_ number: UInt64) {
        var spec = Self.spec(replicas: 3, constraints: ["node.hostname==n\(number)"])
        spec.name = "crowd"
        create(spec, id: ServiceID(high: 60, low: 60))
        settle()
    }

    @discardableResult
    mutating func moveVolume(_ volume: String = "data", to number: UInt64?) -> Outcome {
        defer { if let number { answerQuestion(number) } }
        return run(.moveVolume(MoveVolume { ($0.volume, $0.nodeID) = (volume, number.map(Self.node) ?? .none) }))
    }

    /// Lets a node say that its places are still as it has reported them.
    mutating func answerQuestion(_ number: UInt64) {
        guard let node = store.node(Self.node(number)), node.askedAt != .zero, !silent.contains(node.id) else { return }
        var observation = NodeObservation { $0.id = node.id }
        observation.description = node.description
        observation.description?.places?.answered = node.askedAt
        run(.observeNodes(ObserveNodes { $0.nodes = [observation] }))
    }

    @discardableResult
    mutating func declareLost(_ names: String..., acceptsEmpty: Bool = false) -> Outcome {
        var lost = DeclareLost()
        lost.nodes = names
        lost.acceptsEmpty = acceptsEmpty
        return run(.declareLost(lost))
    }

    /// Ends every program once, and waits for what follows.
    mutating func crashPrograms() {
        fails = true
        _ = settle(within: 50) { $0.running.isEmpty }
        fails = false
        settle(150)
    }

    func problems(_ code: ProblemCode) -> [Problem] {
        ProblemFinder(store, Observations(tasks: observed), at: now).problems.filter { $0.knownCode == code }
    }

    /// The nodes of the running tasks of the service `web`, by slot.
    var nodeNumbers: [UInt64] {
        running.filter { $0.serviceName == "web" }.sorted { $0.slot < $1.slot }.map(\.nodeID.high)
    }
    var waitingReason: String { store.allTasks.first { $0.isActive && $0.nodeID == .none }?.status?.error ?? "" }
    /// What the last command was told.
    var caveats: String {
        Caveats(store).text(of: store.changes(after: Index(store.index.rawValue - 1)).map(Array.init) ?? [])
    }
}
