import Containers
import Meanings
import Model
import Platform
import Wire

/// Gives a node's containers their unnamed volumes, and removes the volumes that nobody needs any more.
///
///     admitTask ──▶ attachVolumes ──▶ noteContainer ──▶ planRemoval ──▶ releaseTask
///         └────────────adopted────────────────▲
///
/// The `VolumeLedger` decides. The keeper finds the facts for it, and saves it in the state directory. It reaches the
/// engine only through `VolumeEngine`, so the simulator runs it too.
package final class VolumeKeeper: UnnamedVolumeKeeper {
    let environment: any Environment
    let engine: any VolumeEngine
    let labels: VolumeLabels
    private let file: StateFile
    private(set) var ledger: VolumeLedger
    /// Oldest first.
    private(set) var users: [VolumeUser] = []
    package internal(set) var keptDisk: UInt64?
    package var namedVolumes: () -> [String]? = { nil }
    var changed: () -> Void = {}
    var sweep = Sweep()
    /// The files of the images that were read last, by image and path.
    var imageFiles: [[String]: FileDigest] = [:]

    package init(_ environment: any Environment, _ engine: any VolumeEngine, stateDirectory: String) {
        self.environment = environment
        self.engine = engine
        labels = VolumeLabels(stateDirectory: stateDirectory)
        file = StateFile("\(stateDirectory)/unnamed-volumes", on: environment)
        var rows = file.read(NodePlaces.self)?.kept ?? []
        // An earlier release has not examined its volumes. In doubt they are written.
        for index in rows.indices where rows[index].disk == 0 { rows[index].isWritten = true }
        ledger = VolumeLedger(rows)
    }

    /// Those that may hold the only copy of some data come first, in case a node's report has no room for all.
    package var keptVolumes: [KeptVolume] {
        let rows = ledger.present.map { row in
            var reported = row
            reported.image = ""
            reported.mountPoints = []
            reported.imageFiles?.content = 0
            return reported
        }
        return rows.filter { $0.isKept && $0.mayBeWritten } + rows.filter { !$0.isKept || !$0.mayBeWritten }
    }

    /// The volumes that a spec may mount by their names, although they are unnamed.
    package var volumeNames: Set<String> { Set(ledger.rows.filter(\.isKept).map(\.name) + (namedVolumes() ?? [])) }

    var now: Timestamp { environment.time.wallClock }

    func user(_ task: TaskID) -> VolumeUser? { users.first { $0.launch.task == task } }

    func isHeld(_ volume: String) -> Bool { users.contains { $0.volumes.contains(volume) } }

    /// Changes the ledger, saves it, and tells the managers at once if a kept volume is concerned.
    ///
    /// - Parameter done: called when the change is on disk, or the disk has refused it. Each sweep tries again.
    func changeLedger(_ change: (inout VolumeLedger) -> Void, done: @escaping () -> Void = {}) {
        let before = ledger.present.filter(\.isKept)
        var changing = ledger
        change(&changing)
        ledger = changing
        if ledger.present.filter(\.isKept) != before { changed() }
        file.save(NodePlaces { $0.kept = ledger.rows }, done: done)
    }

    // MARK: - A task's life

    /// Called for each task that is prepared or adopted.
    package func admitTask(_ launch: TaskLaunch) { users.append(VolumeUser(launch)) }

    package func noteRules(of task: StoredTask) {
        guard let user = user(task.id), let before = user.keeping else { return }
        user.keeping?.hasPeers = task.hasPeers
        // The task of a removed service comes without rules, and keeps those that it had.
        user.keeping?.rules = task.volumeRules ?? before.rules
        guard user.keeping != before else { return }
        // The last of several replicas keeps its volumes from now on, so they must be entered.
        user.isDescribed = false
        noteContainer(of: task.id)
    }

    /// Called once the task's container exists.
    package func noteContainer(of task: TaskID) {
        if let user = user(task), user.keeping != nil { describeContainers(of: [user]) { _ in } }
    }

    /// Finds out whether the engine may remove a container's unnamed volumes with it.
    ///
    /// - Parameter done: gets `true` if it must keep them.
    package func planRemoval(of task: TaskID, done: @escaping (Result<Bool, EngineError>) -> Void) {
        guard let user = user(task) else { return done(.success(true)) }
        let named = namedVolumes() ?? []
        // Podman also removes a volume that the container has by name, if that began as an unnamed one.
        let borrows = user.mounts.contains { KeptVolume.isPossibleName($0.source) }
        guard user.keeping != nil || borrows || !named.isEmpty else { return done(.success(false)) }
        describeContainers(of: [user]) { [self] failure in
            if let failure { return done(.failure(failure)) }
            let surplus = user.volumes.filter { ledger[$0] == nil && !named.contains($0) }
            let keepsVolumes = borrows || surplus.count < user.volumes.count
            user.surplus = keepsVolumes ? surplus : []
            done(.success(keepsVolumes))
        }
    }

    /// Called when a task's container is gone.
    package func releaseTask(_ task: TaskID) {
        guard let user = user(task) else { return }
        users.removeAll { $0 === user }
        for name in user.surplus { engine.removeVolume(name) { _ in } }
        for name in user.mounts.map(\.source) where ledger[name] != nil {
            if ledger[name]?.isInUse == false { changeLedger { $0.change(name) { $0.until = now } } }
            examineVolume(name) {}
        }
        guard user.keeping != nil else { return }
        changeLedger { noteLatestContainer(beside: user, in: &$0) }
        // A volume counts as being in use until it is known what the task has left in it.
        for name in user.volumes where !isHeld(name) { examineVolume(name) {} }
    }

    /// Notes which of its slot's volumes the slot's latest container has passed over.
    func noteLatestContainer(beside user: VolumeUser, in ledger: inout VolumeLedger) {
        let slot = users.filter { $0.launch.service == user.launch.service && $0.launch.name == user.launch.name }
        let latest = slot.filter { $0.attached != nil }.reversed().max { $0.attached ?? .zero < $1.attached ?? .zero }
        guard let latest else { return }
        // A volume that it mounts by name is not passed over.
        let volumes = latest.volumes + latest.mounts.map(\.source)
        ledger.noteLatest(volumes, of: user.launch.service, task: user.launch.name)
    }

    // MARK: - The volumes that a container has

    /// Asks the engine for the volumes that it has made by itself, or for an earlier daemon.
    func describeContainers(of asked: [VolumeUser], done: @escaping (EngineError?) -> Void) {
        let unknown = asked.drop(while: \.isDescribed)
        guard let user = unknown.first else { return done(nil) }
        let describeRest = { [self] in describeContainers(of: Array(unknown.dropFirst()), done: done) }
        engine.describeContainer(of: user.launch.task) { [self] answer in
            switch answer {
            case .failure(let error): done(error)
            case .success(let container?) where !user.isDescribed:
                changeLedger({ enterVolumes(of: container, user, into: &$0) }, done: describeRest)
            case .success: describeRest()
            }
        }
    }

    private func enterVolumes(of container: ContainerMounts, _ user: VolumeUser, into ledger: inout VolumeLedger) {
        let named = user.mounts.map(\.source)
        let unnamed = container.volumes.filter { !named.contains($0.value) }.sorted { $0.key < $1.key }
        user.volumes = unnamed.map(\.value)
        user.attached = user.attached ?? container.created
        user.isDescribed = true
        guard let keeping = user.keeping else { return }
        for (target, name) in unnamed {
            var row = user.row(at: target, image: container.image, beside: container.targets)
            row.name = name
            row.since = container.created
            row.disk = keptDisk ?? 0
            if !keeping.hasPeers || !row.parent.isEmpty { ledger.noteFound(row) }
            ledger.change(name) { known in
                known.until = .zero
                known.addMounts(of: row)
            }
        }
        if let rules = keeping.rules {
            ledger.noteRules(rules, of: user.launch.service, task: user.launch.name, hasPeers: keeping.hasPeers)
        }
        noteLatestContainer(beside: user, in: &ledger)
    }
}

extension KeptVolume {
    /// The empty files that the engine has created for earlier mounts stay in the volume, so their paths stay too.
    mutating func addMounts(of latest: KeptVolume) {
        parent = latest.parent
        child = latest.child
        mountPoints = Array((mountPoints.filter { !latest.mountPoints.contains($0) } + latest.mountPoints).suffix(128))
    }
}
