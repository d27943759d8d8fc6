import Consumers
import ContainerRunning
import HostAccess
import Meanings
import Model
import Platform
import SecretFiles

/// Holds a node's granted folders, and carries out the effects of `FolderDemand` and `ConsumerRoll`.
///
///     plugin, gate ──claim──▶ FolderDemand ──demand──▶ agent ──a task for each folder──▶ GrantedFiles
///                                  ▲ used                ▲ consumers, failures
///     engine, systemd, kernel ─▶ ConsumerRoll ───────────┘
package final class GrantRunner: GrantHolder {
    package struct Options {
        package var runDirectory: String
        package var hasPlugin: Bool
        /// How long a folder outlives its last consumer.
        package var grace: Duration

        package init(runDirectory: String, hasPlugin: Bool, grace: Duration) {
            self.runDirectory = runDirectory
            self.hasPlugin = hasPlugin
            self.grace = grace
        }
    }

    /// A folder whose task runs.
    struct HeldFolder {
        let task: TaskID
        let events: (TaskEvent) -> Void
        /// Whether containers may have had the folder since before this daemon started.
        var mayHaveContainers: Bool
        var notices = FolderNotices<ConsumerAction>()
        /// The restarts under way, during which the consumers still count as there.
        var restarts = 0
        var reported: [Consumer]?
    }

    package weak var events: (any GrantHolderEvents)?
    let host: any Host
    let options: Options
    let finder: EngineFinder
    let files: GrantedFiles
    var folders: [GrantPosition: HeldFolder] = [:]
    private(set) var demand: FolderDemand
    private(set) var roll = ConsumerRoll()
    private(set) var isHolding = false
    private(set) lazy var containers = EngineWatch(self)
    private(set) lazy var units = UnitWatch(self)
    private(set) lazy var kernel = KernelWatch(self)
    private var processes: [ConsumerID: any ProcessHandle] = [:]
    private var claims: [UInt64: (Result<String, Failure>) -> Void] = [:]
    private var lastClaim: UInt64 = 0
    private var timer: (any Platform.Timer)?

    private static let maxClaims = 4096

    package init(host: any Host, options: Options, finder: EngineFinder, memory: MemoryTaskFiles) {
        self.host = host
        self.options = options
        self.finder = finder
        files = GrantedFiles(memory, runDirectory: options.runDirectory, host: host)
        demand = FolderDemand(grace: options.grace)
    }

    /// The files of all tasks, which the agent must use in place of `memory`.
    package var taskFiles: any TaskFiles { files }
    var reader: ContainerReader { ContainerReader(runDirectory: options.runDirectory, known: demand.knownFolders) }

    // MARK: - GrantHolder

    package func placeTask(_ task: TaskID, at position: GrantPosition) { files.placeTask(task, at: position) }
    package func keepFoldersForShutdown() { files.keepsFolders = true }

    package func startHolding() {
        isHolding = true
        events?.foldersDemanded(demand.demanded, hasPlugin: options.hasPlugin)
        units.surveyNow()
        kernel.searchSoon()
        wakeCores()
    }

    package func stopHolding() {
        isHolding = false
        events = nil
        timer?.cancel()
        containers.setWatching(false)
        files.stopSweeping()
        let failure = Failure(.unavailable, "this node's daemon is stopping")
        for done in exchange(&claims, with: [:]).values { done(.failure(failure)) }
    }

    package func claimFolder(
        _ position: GrantPosition, wait: Duration, done: @escaping (Result<String, Failure>) -> Void
    ) {
        guard claims.count < Self.maxClaims else {
            return done(.failure(Failure(.unavailable, "too many consumers are waiting for their folders")))
        }
        lastClaim += 1
        claims[lastClaim] = { [weak self] result in
            done(result)
            self?.reviewConsumers(of: position)
        }
        stepDemand(.claimed(number: lastClaim, position, wait: wait))
    }

    package func reviewConsumers(of position: GrantPosition) {
        if position.volume.isEmpty { units.surveyNow() } else { containers.surveySoon() }
        kernel.searchSoon()
    }

    // MARK: - Folders

    func stepDemand(_ event: FolderDemand.Event) {
        for effect in demand.step(event, at: host.time.now) {
            switch effect {
            // An earlier effect may have led to a newer demand.
            case .demand: if isHolding { events?.foldersDemanded(demand.demanded, hasPlugin: options.hasPlugin) }
            case .handOut(let claim, let position): claims.removeValue(forKey: claim)?(checkedPath(of: position))
            case .refuse(let claim, let reason):
                if let reason = reason ?? events?.delayOfFolders {
                    claims.removeValue(forKey: claim)?(.failure(reason))
                }
            case .search(let positions): searchHolders(of: positions)
            case .startContainer(let id): containers.startRefused(id)
            }
        }
        containers.setWatching(isHolding && (options.hasPlugin || !folders.isEmpty || !demand.demanded.isEmpty))
        rearmTimer()
    }

    /// A folder that somebody has unmounted or emptied is never handed out: its task ends, and the next one fills it.
    private func checkedPath(of position: GrantPosition) -> Result<String, Failure> {
        let path = files.path(of: position)
        guard MountTable.device(of: "\(path)/..data") == nil else { return .success(path) }
        let reason = "\(path) has lost its files"
        endTask(at: position, .ended(code: 1, reason: Fault(text: reason)))
        return .failure(Failure(.unavailable, reason, try: "again in a moment"))
    }

    private func searchHolders(of positions: [GrantPosition]) {
        MountHolders.search(beside: options.runDirectory, on: host) { [weak self] holders in
            guard let self else { return }
            var held: Set<GrantPosition> = []
            for position in positions {
                guard let holder = holders.processes(with: files.path(of: position)).first else { continue }
                held.insert(position)
                guard roll.consumers(of: position).isEmpty else { continue }
                events?.notice(
                    "process \(holder) has \(files.path(of: position)), and is neither verified nor notified of changes: "
                        + "it is not a container's first process, and has no gate unit")
            }
            stepDemand(.searched(positions, held: held))
        }
    }

    func noteContainersKnown() {
        for position in folders.keys { folders[position]?.mayHaveContainers = false }
        reportAllConsumers()
    }

    // MARK: - Consumers

    func liveProcess(of id: ConsumerID) -> (any ProcessHandle)? {
        processes[id].flatMap { (try? $0.signal(0)) == true ? $0 : nil }
    }

    func noteState(_ seen: ConsumerState) {
        guard isHolding else { return }
        var seen = seen
        if seen.pid != 0, let known = roll[seen.id], known.pid == seen.pid {
            seen.started = known.started
        } else if seen.pid != 0, !seen.folders.isEmpty, let process = watchProcess(of: seen) {
            let now = host.time.wallClock.rawValue
            seen.started = Timestamp(rawValue: now - min(now, (process.age.milliseconds + 1) * 1_000_000))
        } else {
            seen.pid = 0
        }
        stepRoll(.seen(seen))
        if case .container(let id) = seen.id {
            stepDemand(.awaited(container: id, options.hasPlugin ? seen.awaited : nil))
        }
    }

    private func watchProcess(of seen: ConsumerState) -> (any ProcessHandle)? {
        guard let process = try? host.processes.adoptProcess(pid: seen.pid, startTime: nil) else { return nil }
        processes[seen.id] = process
        process.onExit { [weak self, id = seen.id, pid = seen.pid] _ in
            guard let self else { return }
            if processes[id]?.pid == pid { processes[id] = nil }
            stepRoll(.processEnded(id, pid: pid))
            lookAgain(at: id)
        }
        return process
    }

    func lookAgain(at id: ConsumerID) {
        switch id {
        case .container(let container): containers.inspect([container])
        case .unit: units.surveyNow()
        case .process: kernel.searchSoon()
        }
    }

    func stepRoll(_ event: ConsumerRoll.Event) {
        let effects = roll.step(event, at: host.time.now)
        for effect in effects {
            switch effect {
            case .joined(let seen):
                for position in seen.folders.keys.sorted() {
                    catchUp(seen, on: folders[position]?.notices.noteArrival(of: seen) ?? [], at: position)
                    reportConsumers(of: position)
                }
            case .left(let seen): for position in seen.folders.keys.sorted() { reportConsumers(of: position) }
            case .failed(let seen, let reason):
                for position in seen.folders.keys.sorted() { reportFailure(of: seen, at: position, reason) }
            }
        }
        if effects.isEmpty { rearmTimer() } else { stepDemand(.used(roll.usedFolders)) }
    }

    func reportFailure(of consumer: ConsumerState, at position: GrantPosition, _ reason: String) {
        guard let task = folders[position]?.task else { return }
        folders[position]?.notices.noteFailure(of: consumer, at: host.time.wallClock)
        events?.consumerFailed(in: task, reason: reason.abridged)
    }

    func reportAllConsumers() { for position in folders.keys.sorted() { reportConsumers(of: position) } }

    /// The first report lets the agent change the folder, so it waits until all consumers are known.
    func reportConsumers(of position: GrantPosition) {
        guard isHolding, let folder = folders[position], folder.restarts == 0, units.hasSurveyed(position),
            !folder.mayHaveContainers
        else { return }
        let consumers = roll.consumers(of: position).map { seen in
            var consumer = Consumer()
            consumer.name = seen.name
            consumer.started = seen.started
            return consumer
        }
        guard consumers != folder.reported else { return }
        folders[position]?.reported = consumers
        events?.consumersChanged(consumers, of: folder.task)
    }

    // MARK: - The clock

    private func rearmTimer() {
        timer?.cancel()
        guard events != nil, let due = [demand.nextWake, roll.nextWake].compactMap(\.self).min() else { return }
        timer = host.time.after(due - host.time.now) { [weak self] in self?.wakeCores() }
    }

    private func wakeCores() {
        stepRoll(.wake)
        var refusals: [GrantPosition: Failure] = [:]
        for position in demand.claimedFolders { refusals[position] = events?.refusal(of: position) }
        stepDemand(.wake(refusals: refusals))
    }
}
