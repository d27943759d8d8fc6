import DockerJSON
import Model
import Text

/// The engine's named networks for this node's tasks: each is created on demand and removed with its last user.
///
///     ensure ─────────────▶ creating ⟲ each name
///     sweep ──▶ listing ──▶ inspecting ──ours──▶ counting ──empty──▶ removing ⟲ each unused name
///     leave ───────────────────▲
///
/// A network that already existed is used and never removed (E8). Jobs run one at a time; otherwise two tasks could both
/// create the same network, or use one that is being removed.
package struct LocalNetworks {
    package enum Job: Equatable, Sendable {
        /// Makes the task a user of the networks, and ensures that they exist.
        case ensure([NetworkRecipe], TaskID)
        /// Takes the task out of all networks, and removes those that are now unused. Never fails.
        case leave(TaskID)
        /// Removes this daemon's unused networks: a daemon may die between removing a task and its network.
        case sweep
    }

    package enum Event: Equatable, Sendable {
        /// Answered once, by `finish` with the same number.
        case submit(Job, number: Int)
        case answered(EngineAnswer)
    }

    package enum Effect: Equatable, Sendable {
        /// Both are answered by `answered`.
        case ask(EngineRequest)
        case wait(Duration)
        case finish(Int, EngineAnswer)
    }

    private enum State {
        case idle
        case creating(NetworkCreation)
        case listing
        case inspecting(String)
        case counting(String, id: String)
        case removing
    }

    /// Identifies this daemon among the daemons that share the engine.
    private let node: String
    private var state = State.idle
    private var users: [String: Set<TaskID>] = [:]
    /// The jobs, each with the names that it has yet to handle; the first is under way. There is one for each starting
    /// task, each ending task and each sweep.
    private var queue: [(job: Job, number: Int, names: ArraySlice<String>)] = []

    package init(node: String) { self.node = node }

    /// Takes one event, and returns what the driver must do, in order.
    package mutating func step(_ event: Event) -> [Effect] {
        switch event {
        case .submit(let job, let number):
            queue.append((job, number, updateUsers(for: job)[...]))
            return queue.count == 1 ? beginJob() : []
        case .answered(let answer): return takeAnswer(answer)
        }
    }

    private mutating func takeAnswer(_ answer: EngineAnswer) -> [Effect] {
        switch (state, answer) {
        case (.creating(var creation), _):
            switch creation.takeAnswer(answer) {
            case nil: return enter(.creating(creation), creation.effect)
            case .success: return createNext()
            case .failure(let error): return finishJob(.failure(error))
            }
        case (.listing, .success(let list)):
            queue[0].names = EngineNetwork.oldestFirst(list).map(\.name)[...]
            return removeNext()
        case (.inspecting(let name), .success(let description)):
            let found = EngineNetwork(dockerJSON: description)
            guard found.isOurs else { return removeNext() }
            return enter(.counting(name, id: found.id), .ask(.listAttached(network: name)))
        case (.counting(let name, let id), .success(let containers)):
            // Another daemon's container may use the network, and a new task may have asked for it meanwhile.
            let isUsed = (containers.array ?? []).contains { !Self.belongsToEarlier(name, than: id, $0) }
            guard !isUsed, users[name] == nil else { return removeNext() }
            return enter(.removing, .ask(.removeNetwork(id)))
        case (.listing, .failure), (.inspecting, .failure), (.counting, .failure), (.removing, _): return removeNext()
        case (.idle, _): preconditionFailure("the driver of the networks delivered an answer that no effect asked for")
        }
    }

    /// Whether a container that an engine lists under a network's name is left from an earlier network of that name, as
    /// those of Swarm's completed jobs are. One that has never started has no ID there, and Podman 4 gives the name.
    private static func belongsToEarlier(_ name: String, than id: String, _ container: JSON) -> Bool {
        let own = container["NetworkSettings"]?["Networks"]?[name]?["NetworkID"]?.string ?? ""
        return !["", name, id].contains(own)
    }

    // MARK: - Users

    /// Returns the job's networks. Users change when a job is submitted, so that an earlier job does not remove a
    /// network that a later one needs.
    private mutating func updateUsers(for job: Job) -> [String] {
        switch job {
        case .ensure(let recipes, let task):
            addUser(task, to: recipes.map(\.name))
            return recipes.map(\.name)
        case .leave(let task):
            let left = users.keys.sorted().filter { users[$0]?.contains(task) ?? false }
            for name in left {
                users[name]?.remove(task)
                if users[name]?.isEmpty ?? false { users[name] = nil }
            }
            return left
        case .sweep: return []
        }
    }

    /// Keeps the networks from being removed. An adopted task needs no more than this: its networks exist.
    package mutating func addUser(_ task: TaskID, to names: [String]) {
        for name in names { users[name, default: []].insert(task) }
    }

    // MARK: - Jobs

    private mutating func beginJob() -> [Effect] {
        switch queue.first?.job {
        case .ensure: createNext()
        case .leave: removeNext()
        case .sweep: enter(.listing, .ask(.listOwnNetworks(node: node)))
        case nil: []
        }
    }

    private mutating func createNext() -> [Effect] {
        guard let name = queue[0].names.popFirst(), case .ensure(let recipes, _) = queue[0].job,
            let recipe = recipes.first(where: { $0.name == name })
        else { return finishJob(.done) }
        let creation = NetworkCreation(recipe, node: node)
        return enter(.creating(creation), creation.effect)
    }

    private mutating func removeNext() -> [Effect] {
        while let name = queue[0].names.popFirst() {
            if users[name] == nil { return enter(.inspecting(name), .ask(.inspectNetwork(name))) }
        }
        return finishJob(.done)
    }

    private mutating func finishJob(_ answer: EngineAnswer) -> [Effect] {
        let number = queue.removeFirst().number
        state = .idle
        return beginJob() + [.finish(number, answer)]
    }

    private mutating func enter(_ next: State, _ effect: Effect) -> [Effect] {
        state = next
        return [effect]
    }
}
