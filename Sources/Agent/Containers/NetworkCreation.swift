import DockerJSON
import Text

/// Ensures that exactly one of the engine's networks has a name.
///
///     inspecting ──missing──▶ creating ──▶ listing ──duplicates stay──▶ removingDuplicate ⟲
///         └────────ambiguous───────────────▶ ▲ │ duplicates
///                                            └─┴─ withdrawing, or waiting
///
/// Daemons that share an engine may create the same network at once. So a daemon that creates one looks for others of
/// the same name: the oldest stays, and each newer one is removed by the daemon that created it.
struct NetworkCreation {
    typealias Outcome = Result<Void, EngineError>

    private enum State {
        case inspecting, creating, listing, waiting
        /// Removes a network of the same name that an earlier one has left, or waits for its last tasks to go.
        case replacing(id: String), awaitingTasks
        /// Removes the network that this daemon has just created.
        case withdrawing(id: String)
        /// `count` networks have the name; `older` are the next to try.
        case removingDuplicate(id: String, older: ArraySlice<EngineNetwork>, count: Int)
    }

    private let recipe: NetworkRecipe
    private var name: String { recipe.name }
    private let node: String
    private var state = State.inspecting
    /// The ID of the network that this daemon has just created.
    private var own: String?
    /// The error to report if no network has the name.
    private var absence = EngineError.refused(status: 404, "the network is gone")
    /// The number of further checks while another daemon removes its duplicate.
    private var retries = 20

    private static let retryDelay = Duration.milliseconds(50)

    init(_ recipe: NetworkRecipe, node: String) {
        self.recipe = recipe
        self.node = node
    }

    /// The effect whose answer is needed next.
    var effect: LocalNetworks.Effect {
        switch state {
        case .inspecting: .ask(.inspectNetwork(name))
        case .creating: .ask(.createNetwork(recipe, node: node))
        case .listing: .ask(.listNetworks(name: name))
        case .waiting: .wait(Self.retryDelay)
        case .awaitingTasks: .wait(Self.retryDelay * 10)
        case .replacing(let id), .withdrawing(let id), .removingDuplicate(let id, _, _): .ask(.removeNetwork(id))
        }
    }

    /// Takes the answer to `effect`, and returns `nil` if there is another effect.
    mutating func takeAnswer(_ answer: EngineAnswer) -> Outcome? {
        switch (state, answer) {
        case (.inspecting, .success(let description)):
            let found = EngineNetwork(dockerJSON: description)
            guard found.clusterID != recipe.clusterID else { return .success(()) }
            guard found.isOurs else {
                return .failure(.refused(status: 409, "the engine has a network \(name) of its own"))
            }
            state = .replacing(id: found.id)
        case (.replacing, .success), (.awaitingTasks, _): state = .inspecting
        case (.replacing, .failure(let error)):
            guard retries > 0 else { return .failure(error.prefixed("an earlier network \(name) is in the way")) }
            retries -= 1
            state = .awaitingTasks
        case (.inspecting, .failure(let error)) where error.isMissing: state = .creating
        case (.inspecting, .failure(let error)):
            absence = error
            state = .listing
        case (.creating, _):
            // A failure may mean that another daemon of this host was first.
            do { own = try answer.createdID.get() } catch { absence = error }
            state = .listing
        case (.listing, .success(let list)):
            return resolveDuplicates(EngineNetwork.oldestFirst(list).filter { $0.name == name })
        case (.listing, .failure(let error)): return .failure(error)
        case (.waiting, _), (.withdrawing, _): state = .listing
        case (.removingDuplicate(_, let older, let count), .success): return removeNewest(of: older, count: count - 1)
        case (.removingDuplicate(_, let older, let count), .failure): return removeNewest(of: older, count: count)
        }
        return nil
    }

    private mutating func resolveDuplicates(_ all: [EngineNetwork]) -> Outcome? {
        guard all.count > 1 else { return all.isEmpty ? .failure(absence) : .success(()) }
        if let id = own, id != all[0].id {
            own = nil
            state = .withdrawing(id: id)
            return nil
        }
        guard retries > 0 else { return removeNewest(of: all.filter(\.isOurs)[...], count: all.count) }
        retries -= 1
        state = .waiting
        return nil
    }

    /// Duplicates stay when a daemon has died or its network is in use. The engine refuses to remove a network that has
    /// a container.
    private mutating func removeNewest(of ours: ArraySlice<EngineNetwork>, count: Int) -> Outcome? {
        guard count > 1 else { return .success(()) }
        guard let newest = ours.last else {
            return .failure(.refused(status: 409, "there are \(count) networks with the same name"))
        }
        state = .removingDuplicate(id: newest.id, older: ours.dropLast(), count: count)
        return nil
    }
}

extension EngineNetwork {
    /// Reads the engine's list of networks.
    static func oldestFirst(_ list: JSON) -> [EngineNetwork] {
        (list.array ?? []).map { EngineNetwork(dockerJSON: $0) }.sorted()
    }
}
