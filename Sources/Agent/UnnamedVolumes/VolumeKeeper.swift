import Containers
import Model
import Platform
import Wire

/// Gives a node's containers their unnamed volumes, and removes the volumes that nobody needs any more.
///
///     admitTask ──▶ attachVolumes ──▶ the container lives ──▶ planRemoval ──▶ releaseTask
///         └────────────adopted────────────────▲
///
/// The `VolumeLedger` decides. The keeper finds the facts for it, and saves it in the state directory. It reaches the
/// engine only through `VolumeEngine`, so the simulator runs it too.
package final class VolumeKeeper: UnnamedVolumeKeeper {
    /// A task that has a container, or is about to get one.
    final class User {
        let launch: TaskLaunch
        var keeping: VolumeKeeping?
        /// Its unnamed volumes, as far as they are known.
        var volumes: [String] = []
        /// Whether `volumes` is complete, and the ledger has those that outlive the container.
        var isDescribed = false
        /// The volumes that must be removed one by one, since the container is removed without its volumes.
        var surplus: [String] = []

        init(_ launch: TaskLaunch) {
            self.launch = launch
            keeping = launch.keeping
        }

        var mounts: [Mount] { launch.spec.program?.mounts ?? [] }
    }

    let environment: any Environment
    let engine: any VolumeEngine
    private let file: StateFile
    private(set) var ledger: VolumeLedger
    /// Oldest first.
    private(set) var users: [User] = []
    var isSweeping = false

    package init(_ environment: any Environment, _ engine: any VolumeEngine, stateDirectory: String) {
        self.environment = environment
        self.engine = engine
        file = StateFile("\(stateDirectory)/unnamed-volumes", on: environment)
        ledger = VolumeLedger(file.read(NodePlaces.self)?.kept ?? [])
    }

    package var keptVolumes: [KeptVolume] { ledger.rows }

    var now: Timestamp { environment.time.wallClock }

    func user(_ task: TaskID) -> User? { users.first { $0.launch.task == task } }

    func isHeld(_ volume: String) -> Bool { users.contains { $0.volumes.contains(volume) } }

    /// - Parameter done: called when the change is on disk, or the disk has refused it. Each sweep tries again.
    func changeLedger(_ change: (inout VolumeLedger) -> Void, done: @escaping () -> Void = {}) {
        change(&ledger)
        file.save(NodePlaces { $0.kept = ledger.rows }, done: done)
    }

    // MARK: - A task's life

    /// Called for each task that is prepared or adopted.
    package func admitTask(_ launch: TaskLaunch) { users.append(User(launch)) }

    /// The last of several replicas keeps its volumes from now on, so they are entered again.
    package func noteRules(of task: StoredTask) {
        guard let user = user(task.id) else { return }
        if user.keeping?.hasPeers == true, !task.hasPeers { user.isDescribed = false }
        user.keeping?.hasPeers = task.hasPeers
    }

    /// Finds out whether the engine may remove a container's unnamed volumes with it.
    ///
    /// - Parameter done: gets `true` if it must keep them.
    package func planRemoval(of task: TaskID, done: @escaping (Result<Bool, EngineError>) -> Void) {
        guard let user = user(task), user.keeping != nil else { return done(.success(false)) }
        describeContainers(of: [user]) { [self] failure in
            if let failure { return done(.failure(failure)) }
            let surplus = user.volumes.filter { name in !ledger.rows.contains { $0.name == name } }
            let keepsVolumes = surplus.count < user.volumes.count
            user.surplus = keepsVolumes ? surplus : []
            done(.success(keepsVolumes))
        }
    }

    /// Called when a task's container is gone.
    package func releaseTask(_ task: TaskID) {
        guard let user = user(task) else { return }
        users.removeAll { $0 === user }
        changeLedger { $0.noteEnd(of: user.volumes.filter { !isHeld($0) }, at: now) }
        for name in user.surplus { engine.removeVolume(name) { _ in } }
    }

    // MARK: - The volumes that a container has

    /// Asks the engine for the volumes that it has made by itself, or for an earlier daemon.
    func describeContainers(of asked: [User], done: @escaping (EngineError?) -> Void) {
        let unknown = asked.drop(while: \.isDescribed)
        guard let user = unknown.first else { return done(nil) }
        engine.describeContainer(of: user.launch.task) { [self] answer in
            switch answer {
            case .failure(let error): done(error)
            case .success(let container):
                changeLedger { ledger in
                    if let container, !user.isDescribed { enterVolumes(of: container, user, into: &ledger) }
                } done: { [self] in
                    describeContainers(of: Array(unknown.dropFirst()), done: done)
                }
            }
        }
    }

    private func enterVolumes(of container: ContainerMounts, _ user: User, into ledger: inout VolumeLedger) {
        let named = user.mounts.map(\.source)
        let unnamed = container.volumes.filter { !named.contains($0.value) }.sorted { $0.key < $1.key }
        user.volumes = unnamed.map(\.value)
        user.isDescribed = true
        guard let keeping = user.keeping else { return }
        for (target, name) in unnamed {
            var row = user.row(at: target, image: container.image)
            row.name = name
            row.since = container.created
            let isKnown = ledger.rows.contains { $0.name == name }
            if isKnown || !keeping.hasPeers || !row.parent.isEmpty { ledger.noteUse(row) }
        }
    }
}

extension VolumeKeeper.User {
    /// The row that a volume at `target` would get.
    func row(at target: String, image: String) -> KeptVolume {
        var row = KeptVolume()
        row.task = launch.name
        row.target = target
        row.serviceID = launch.service
        row.image = image
        let parent = mounts.place(above: target)
        let isOwn = keeping?.hasPeers == false || keeping?.places.contains { $0.name == parent } == true
        row.parent = isOwn ? parent ?? "" : ""
        return row
    }
}
