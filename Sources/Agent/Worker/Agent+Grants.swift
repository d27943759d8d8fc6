import Meanings
import Model
import Wire

/// A node's demands for folders, and the leader's answers.
struct GrantState: Sendable {
    var demands: GrantDemands? { didSet { demanded = Set(demands?.positions ?? []) } }
    private(set) var demanded: Set<GrantPosition> = []
    var owesDemands = false
    var refusals: [GrantPosition: Failure] = [:]
    /// The tasks of each position at the last assignment. All but one have ended, or are being stopped.
    var tasks: [GrantPosition: [TaskID]] = [:]
}

/// An agent's state for a task that is a grant's folder.
struct HeldFolder: Sendable {
    var status: FolderStatus
    /// An adopted folder may have consumers that nobody has found yet.
    var knowsConsumers = true
    /// The spec revision of the last generation that was published.
    var written: Revision
}

// MARK: - Demands

extension Agent {
    /// Why the leader does not give this node a folder that it demands; `nil`: no leader has refused it.
    package func refusal(of position: GrantPosition) -> Failure? {
        isActive && applied > 0 ? grants.refusals[position] : nil
    }

    /// The position's task that has not ended, and is not being stopped.
    package func task(at position: GrantPosition) -> HeldTask? {
        grants.tasks[position]?.compactMap { tasks[$0] }.last { $0.mayHoldValues && !$0.isStopping }
    }

    mutating func handleGrantEvent(_ event: GrantEvent, at now: Moment, _ effects: inout [Effect]) {
        switch event {
        case .demanded(let positions, let hasPlugin):
            let demands = GrantDemands {
                $0.positions = positions
                $0.hasPlugin = hasPlugin
            }.bounded
            if demands != grants.demands { grants.owesDemands = true }
            grants.demands = demands
        case .consumers(let id, let consumers): consumersFound(consumers, of: id, at: now, &effects)
        case .consumerFailed(let id, let why): tasks[id]?.noteConsumerFailure(Fault(text: why))
        }
    }

    mutating func replaceRefusals(by refusals: [GrantRefusal]) {
        grants.refusals = [:]
        for refusal in refusals { grants.refusals[refusal.position ?? GrantPosition()] = refusal.failure }
    }
}

// MARK: - Folders

extension Agent {
    /// The live tasks that are not folders.
    package var programCount: Int { liveTasks.count { tasks[$0]?.folder == nil } }

    mutating func indexFolders() {
        grants.tasks = [:]
        for id in order {
            if let position = tasks[id]?.task.grantPosition { grants.tasks[position, default: []].append(id) }
        }
    }

    /// The other tasks of a folder's position. They share its path, so the next is prepared only once the last is wiped.
    func siblings(of held: HeldTask) -> [HeldTask] {
        let ids = held.task.grantPosition.flatMap { grants.tasks[$0] } ?? []
        return ids.filter { $0 != held.task.id }.compactMap { tasks[$0] }
    }

    /// Takes another spec of a folder's grant; a restored cluster may send an older one.
    mutating func changeFolder(to task: StoredTask) {
        guard task.kind == .grant, task.spec != nil, var held = tasks[task.id], held.mayHoldValues,
            task.serviceRevision != held.task.serviceRevision
        else { return }
        held.task.spec = task.spec
        held.task.serviceRevision = task.serviceRevision
        if held.phase == .accepted { held.folder?.written = task.serviceRevision }
        held.files.followSpec(of: task)
        held.isStale = true
        let secrets = Set(task.spec.secretIDs)
        held.dropValues { !secrets.contains($0.secretID) }
        opening = opening.filter { $0.task != task.id || secrets.contains($0.secret) }
        storeTask(held)
    }

    /// Ends the folders that nothing needs. The leader can't decide that: a consumer might start meanwhile (G2).
    mutating func endUnusedFolders(among ids: [TaskID], at now: Moment, _ effects: inout [Effect]) {
        guard !grants.tasks.isEmpty, let demands = grants.demands else { return }
        for id in ids {
            guard let folder = tasks[id]?.folder, folder.knowsConsumers, folder.status.consumers.isEmpty,
                let position = tasks[id]?.task.grantPosition, !grants.demanded.contains(position)
            else { continue }
            let isHeld = position.volume.isEmpty && tasks[id]?.task.spec?.grant?.hold.isAlways(for: demands) == true
            if !isHeld { endTask(id, at: now, &effects) }
        }
    }

    /// Queues the status of each of these tasks that is a folder, if it has changed.
    mutating func reportFolders(among ids: [TaskID]) {
        guard !grants.tasks.isEmpty else { return }
        for id in ids {
            guard var folder = tasks[id]?.folder else { continue }
            if folder.status.revision != folder.written, tasks[id]?.isAtRest == true {
                folder.status.revision = folder.written
                tasks[id]?.folder = folder
            }
            let status = folder.knowsConsumers ? folder.status : nil
            guard tasks[id]?.status.folder != status else { continue }
            tasks[id]?.status.folder = status
            if !dirty.contains(id) { dirty.append(id) }
        }
    }
}

// MARK: - Consumers

extension Agent {
    /// Time for a restart, and for several health checks at Docker's usual interval.
    static let consumerCheck = HealthCheck {
        $0.test = ["CMD", Reaction.checkConsumers]
        $0.timeoutMilliseconds = 120_000
    }

    private mutating func consumersFound(
        _ consumers: [Consumer], of id: TaskID, at now: Moment, _ effects: inout [Effect]
    ) {
        guard var held = tasks[id], held.folder != nil, held.mayHoldValues else { return }
        let oldest = consumers.sorted { ($0.started, $0.name) < ($1.started, $1.name) }.prefix(GrantLimits.listed)
        held.folder?.status.consumers = Array(oldest)
        held.folder?.status.count = UInt64(consumers.count)
        held.folder?.knowsConsumers = true
        if held.files.isAttended == consumers.isEmpty {
            held.files.setAttended(!consumers.isEmpty)
            held.isStale = true
        }
        // A folder may have been filled again under its consumers. The kernel's start times are a little early.
        let start = oldest.first?.started.unlessZero?.adding(milliseconds: 1000)
        let missed = held.files.shown.filter { $0.atStart && $0.swapped > start ?? $0.swapped }.map(\.source)
        if !missed.isEmpty {
            held.files.oweNotice(of: missed)
            held.isStale = true
        }
        storeTask(held)
        advanceTask(id, at: now, &effects)
    }

    /// Ends the check that follows a change. A failure is the rollout's to judge, and must not outlast it.
    mutating func consumersChecked(of id: TaskID, _ number: UInt64, _ result: HealthWatch.Result) {
        guard var held = tasks[id], held.confirmingCheck == number else { return }
        switch result {
        case .passed: break
        case .failed(let why): held.noteConsumerFailure(why.prefixed("a consumer is not healthy: ", as: .unhealthy))
        case .unknown(let fault) where fault.reason == .engineFailed:
            // The driver repeats the check.
            held.files.obstacle = fault
            return storeTask(held)
        case .unknown: held.noteConsumerFailure("the consumers could not be checked")
        }
        held.files.obstacle = nil
        held.confirmingCheck = nil
        if held.change == nil { held.files.confirmShown() }
        storeTask(held)
    }
}

extension HeldTask {
    /// Whether nothing is left to do for the files.
    fileprivate var isAtRest: Bool { change == nil && !isStale && !needsWrite && confirmingCheck == nil }

    fileprivate mutating func noteConsumerFailure(_ why: Fault) {
        var attempts: Set<Index> = [.zero]
        let latest = files.shown.filter { attempts.insert($0.attempt).inserted }.sorted { $0.attempt > $1.attempt }
        guard var status = folder?.status else { return }
        status.fault = why
        status.failedRevision = folder?.written ?? .zero
        status.failedWith = latest.prefix(GrantLimits.listed).map { line in
            var version = SourceVersion(line.source, line.version)
            version.attempt = line.attempt
            return version
        }
        folder?.status = status
    }
}
