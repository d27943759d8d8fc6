import DockerJSON
import Model
import Platform
import Text

/// The named networks of this node's tasks: each is created on demand and removed with its last user.
///
/// A network that already existed is used and never removed. Tasks take turns; otherwise two tasks could both create
/// the same network, or use one that is being removed. Daemons that share an engine can't take turns, so a daemon that
/// creates a network checks for others of the same name, and the oldest one stays.
final class ContainerNetworks {
    private typealias Turn = (_ over: @escaping () -> Void) -> Void

    private let time: any Time
    /// Identifies this daemon among the daemons that share the engine.
    private let node: String
    private var users: [String: Set<TaskID>] = [:]
    /// Queued turns: at most one per starting task, one per ending task, and one sweep.
    private var waiting: [Turn] = []
    private var isBusy = false

    /// The delay between checks for duplicate networks, and the number of checks while another daemon removes its own.
    private static let pause = Duration.milliseconds(50)
    private static let maxTries = 20

    init(node: String, time: any Time) {
        self.node = node
        self.time = time
    }

    /// Counts `task` among the users of an existing network.
    func addUser(_ name: String, by task: TaskID) { users[name, default: []].insert(task) }

    /// Ensures that all networks in `names` exist.
    func ensureNetworks(_ names: [String], for task: TaskID, _ engine: Engine, done: @escaping Engine.Answer<Void>) {
        // The task is counted first, so that the networks are not removed in the meantime.
        for name in names { addUser(name, by: task) }
        takeTurn { [self] over in
            make(names[...], engine) { result in
                over()
                done(result)
            }
        }
    }

    private func make(_ names: ArraySlice<String>, _ engine: Engine, done: @escaping Engine.Answer<Void>) {
        guard let name = names.first else { return done(.success(())) }
        let next = { [self] (result: Result<Void, EngineError>) in
            guard case .success = result else { return done(result) }
            make(names.dropFirst(), engine, done: done)
        }
        engine.network(name) { [self] result in
            switch result {
            case .success: next(.success(()))
            case .failure(let error) where error.isMissing: make(name, engine, done: next)
            // The name may be ambiguous.
            case .failure(let error): resolveDuplicates(name, engine, own: nil, error, done: next)
            }
        }
    }

    private func make(_ name: String, _ engine: Engine, done: @escaping Engine.Answer<Void>) {
        let labels: JSON = .object([EngineLabel.network: JSON(name), EngineLabel.node: JSON(node)])
        engine.createNetwork(name, labels: labels) { [self] result in
            switch result {
            case .success(let id):
                resolveDuplicates(name, engine, own: id, .refused(status: 404, "the network is gone"), done: done)
            // Another daemon of this host may have been first.
            case .failure(let error): resolveDuplicates(name, engine, own: nil, error, done: done)
            }
        }
    }

    // MARK: - Duplicate names

    /// Ensures that only one network has the name: the daemon that created a newer duplicate removes it.
    ///
    /// - Parameters:
    ///   - own: the ID of the network that this daemon just created, if any.
    ///   - error: the error to report if no network has the name.
    private func resolveDuplicates(
        _ name: String, _ engine: Engine, own: String?, _ error: EngineError, tries: Int = ContainerNetworks.maxTries,
        done: @escaping Engine.Answer<Void>
    ) {
        engine.networks((name: "name", value: name)) { [self] result in
            guard case .success(let found) = result else { return done(result.map { _ in }) }
            // The engine's filter matches substrings.
            let all = found.filter { $0.name == name }
            guard all.count > 1 else { return done(all.isEmpty ? .failure(error) : .success(())) }
            if let own, own != all[0].id {
                engine.removeNetwork(own) { [self] _ in
                    resolveDuplicates(name, engine, own: nil, error, tries: tries, done: done)
                }
            } else if tries > 0 {
                time.after(Self.pause) { [self] in
                    resolveDuplicates(name, engine, own: own, error, tries: tries - 1, done: done)
                }
            } else {
                removeDuplicates(all.filter(\.isOurs)[...], of: all.count, engine, done: done)
            }
        }
    }

    /// Removes the duplicates that remain because a daemon died or its network is in use. The newest are removed first;
    /// the engine refuses to remove a network that has a container.
    private func removeDuplicates(
        _ rest: ArraySlice<EngineNetwork>, of count: Int, _ engine: Engine, done: @escaping Engine.Answer<Void>
    ) {
        guard count > 1 else { return done(.success(())) }
        guard let youngest = rest.last else {
            return done(.failure(.refused(status: 409, "there are \(count) networks with the same name")))
        }
        engine.removeNetwork(youngest.id) { [self] result in
            if case .success = result {
                removeDuplicates(rest.dropLast(), of: count - 1, engine, done: done)
            } else {
                removeDuplicates(rest.dropLast(), of: count, engine, done: done)
            }
        }
    }

    // MARK: - Removal

    /// Takes `task` out of all networks and removes those of ours that are now unused. A network that another daemon's
    /// container still uses stays.
    func leaveNetworks(_ task: TaskID, _ engine: Engine, done: @escaping () -> Void) {
        let left = users.keys.sorted().filter { users[$0]?.contains(task) ?? false }
        for name in left {
            users[name]?.remove(task)
            if users[name]?.isEmpty ?? false { users[name] = nil }
        }
        takeTurn { [self] over in
            removeUnusedNetworks(left[...], engine) {
                over()
                done()
            }
        }
    }

    /// Removes unused networks that this daemon created: an agent may die between removing a task and its network.
    func sweepNetworks(_ engine: Engine) {
        takeTurn { [self] over in
            engine.networks((name: "label", value: "\(EngineLabel.node)=\(node)")) { [self] result in
                let names = ((try? result.get()) ?? []).map(\.name)
                removeUnusedNetworks(names[...], engine, done: over)
            }
        }
    }

    private func removeUnusedNetworks(_ names: ArraySlice<String>, _ engine: Engine, done: @escaping () -> Void) {
        guard let name = names.first else { return done() }
        let next = { [self] in removeUnusedNetworks(names.dropFirst(), engine, done: done) }
        guard users[name] == nil else { return next() }
        engine.network(name) { [self] result in
            guard case .success(let found) = result, found.isOurs else { return next() }
            engine.containers(in: name) { [self] result in
                guard case .success(let inside) = result, inside.isEmpty, users[name] == nil else { return next() }
                engine.removeNetwork(found.id) { _ in next() }
            }
        }
    }

    private func takeTurn(_ turn: @escaping Turn) {
        waiting.append(turn)
        runNextTurn()
    }

    private func runNextTurn() {
        guard !isBusy, !waiting.isEmpty else { return }
        isBusy = true
        waiting.removeFirst()({ [self] in
            isBusy = false
            runNextTurn()
        })
    }
}
