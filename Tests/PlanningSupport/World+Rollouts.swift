import Bytes
import Meanings
import Model
import Queries
import Reporting
import Store
import Wire

@testable import Planning

let configID = ConfigID(high: 8, low: 1)

extension World {
    /// A running service whose tasks follow one config.
    init(
        replicas: UInt64, _ reaction: Reaction? = Reaction { $0.signal = "HUP" },
        edit: (inout TaskSpec) -> Void = { _ in }
    ) {
        self.init(nodes: 2)
        run(.createConfig(CreateConfig { ($0.id, $0.spec, $0.data) = (configID, ConfigSpec { $0.name = "c" }, [1]) }))
        var spec = Self.spec(replicas: replicas, update: Self.config(monitor: 0))
        let reference = ConfigReference { ($0.configID, $0.configName, $0.reaction) = (configID, "c", reaction) }
        spec.task?.program?.configs = [reference]
        spec.task?.program?.configs[0].target = FileTarget { $0.name = "c" }
        var task = spec.task ?? TaskSpec()
        edit(&task)
        spec.task = task
        create(spec)
        settle()
        report()
    }

    mutating func roll(
        _ data: UInt8 = 2, canary: UInt32 = 0, _ edit: (inout UpdateConfig) -> Void = { _ in }
    ) {
        let change = VersionChange { $0.rollout = RolloutSpec { ($0.pace, $0.canary) = (UpdateConfig(edit), canary) } }
        run(.updateConfig(UpdateConfigData { ($0.id, $0.data, $0.change) = (configID, [data], change) }))
        plan()
    }

    mutating func steer(_ action: RolloutAction) {
        run(.steerRollout(SteerRollout { ($0.id, $0.action) = (rollout.id, action) }))
        plan()
    }

    /// Every running task reports that it has taken its version; those of the slots `failing` fail with version 2.
    mutating func report(failing: Set<UInt64> = [], on version: UInt64 = 2) {
        for task in running {
            ledger[task.id] = store.taskVersions.versions(for: task).map { given in
                let isFailed = given.version == version && failing.contains(task.slot)
                var line = HeldVersion {
                    ($0.source, $0.version, $0.attempt) = (given.source, given.version, given.attempt)
                }
                line.accepted = given.accepted
                (line.stage, line.confirmed, line.error) = isFailed ? (.failed, false, "no") : (.notified, true, "")
                if task.slot > 0, task.slot <= opened.count {
                    (line.shown, line.opened) = (given.version, opened[Int(task.slot) - 1])
                }
                return line
            }
            changedTasks.insert(task.id)
        }
        plan()
    }

    /// The first batch takes its version, and lives with it until the second begins.
    mutating func passTrial() {
        report()
        settle(6)
    }

    /// Lets time pass, in which tasks take their versions.
    mutating func pass(milliseconds: UInt64) {
        let end = now.adding(milliseconds: milliseconds)
        while now < end {
            step()
            report()
        }
    }

    mutating func fail(slot: UInt64) { finish(running.filter { $0.slot == slot }, as: .failed) }

    /// The tasks end by themselves.
    mutating func finish(_ tasks: [StoredTask], as state: TaskState = .complete, failureCode: Int32? = 1) {
        let changes = tasks.map { task in
            var status = TaskStatus {
                ($0.state, $0.since, $0.error) = (state, now, state == .failed ? "exit code 1" : "")
            }
            status.exitCode = state == .failed ? failureCode : 0
            if let seen = observed[task.id], seen.state == .running { status.started = seen.since }
            return TaskChange { ($0.id, $0.status) = (task.id, status) }
        }
        if !changes.isEmpty { run(.changeTasks(ChangeTasks { $0.changes = changes })) }
        plan()
    }

    mutating func scale(_ replicas: UInt64) {
        var spec = spec
        spec.replicated?.replicas = replicas
        update(spec)
    }

    var rollout: Rollout { (try? store.findRollout("c")) ?? Rollout() }
    /// The version of each running task, by slot.
    var versions: [UInt64] {
        running.sorted { $0.slot < $1.slot }.flatMap { store.taskVersions.versions(for: $0).map(\.version) }
    }
}

extension World {
    var problems: [Problem] {
        var seen = Observations()
        (seen.tasks, seen.ledger) = (reported, ledger)
        // This world has no backups, which `BackupProblemTests` is about.
        return ProblemFinder(store, seen, at: now).problems.filter { $0.knownCode != .recoveryKeyMissing }
    }

    /// A node reports a fault, or none.
    mutating func sicken(_ number: UInt64, _ reason: FaultReason?) {
        var observation = NodeObservation { $0.id = Self.node(number) }
        observation.description = store.node(observation.id)?.description
        observation.description?.recordedFaults = reason.map { [Fault($0, text: "it is sick")] } ?? []
        run(.observeNodes(ObserveNodes { $0.nodes = [observation] }))
    }

    /// Ends a task with a status of the test's choice.
    mutating func finish(_ task: StoredTask, _ edit: (inout TaskStatus) -> Void) {
        var status = TaskStatus { $0.since = now }
        edit(&status)
        run(.changeTasks(ChangeTasks { $0.changes = [TaskChange { ($0.id, $0.status) = (task.id, status) }] }))
        plan()
    }
}
