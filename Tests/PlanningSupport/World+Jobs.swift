import Model
import Store
import Wire

@testable import Planning

extension World {
    static func withJobs(seed: UInt64 = 1, nodes: UInt64 = 3) -> World { World(seed: seed, nodes: nodes) }

    /// - Parameter replicas: `nil`: a global job.
    static func job(
        replicas: UInt64? = 1, _ behaviour: Behaviour = .ends, _ edit: (inout JobSpec) -> Void = { _ in }
    ) -> ServiceSpec {
        var spec = replicas.map { Self.spec(replicas: $0, behaviour) } ?? global(behaviour)
        spec.job = JobSpec(edit)
        return spec
    }

    mutating func editSpec(_ edit: (inout ServiceSpec) -> Void) {
        var spec = spec
        edit(&spec)
        update(spec)
    }

    mutating func forceRun() { editSpec { $0.task?.forceUpdate += 1 } }

    mutating func removeNode(_ number: UInt64) {
        run(.removeNode(RemoveNode { ($0.id, $0.force) = (Self.node(number), true) }))
    }

    var jobStatus: JobStatus { store.service(Self.service)?.jobStatus ?? JobStatus() }
    /// The tasks of the job's latest run, oldest first.
    var latestRun: [StoredTask] { store.allTasks.filter { $0.jobIteration == jobStatus.iteration }.byAge }
    var taskIDs: Set<TaskID> { Set(store.allTasks.map(\.id)) }
}
