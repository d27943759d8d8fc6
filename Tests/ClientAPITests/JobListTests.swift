import Model
import Store
import Testing
import Wire

@testable import ClientAPI

extension Desk {
    fileprivate mutating func putJob(_ name: String, replicas: UInt64, _ job: JobSpec?) throws {
        var spec = ServiceSpec { ($0.name, $0.job) = (name, job) }
        spec.replicated = ReplicatedMode { $0.replicas = replicas }
        spec.task = TaskSpec { $0.program = ProgramSpec { $0.command = ["/bin/true"] } }
        try run(.putService(PutService { $0.spec = spec }))
    }

    /// Adds a task that has ended to the latest run.
    fileprivate mutating func endTask(of name: String, slot: UInt64, as state: TaskState) throws {
        let service = try store.findService(name)
        var task = StoredTask { ($0.serviceID, $0.slot, $0.spec) = (service.id, slot, service.spec?.task) }
        task.jobIteration = service.jobStatus?.iteration ?? 0
        task.status = TaskStatus { $0.state = state }
        let id = TaskID(random: &generator)
        apply(.changeTasks(ChangeTasks { $0.changes = [TaskChange { ($0.id, $0.create) = (id, task) }] }))
    }

    fileprivate func listJobs() throws -> [ShownService] {
        let list = ListObjects { $0.filters = [Filter { ($0.key, $0.values) = ("mode", ["replicated-job"]) }] }
        guard case .services(let found) = try read(.listServices(list)) else { return [] }
        return found.services
    }
}

@Suite struct JobListTests {
    @Test func `a job wants the tasks that have yet to succeed, up to its limit`() throws {
        var desk = Desk()
        try desk.putJob("web", replicas: 1, nil)
        try desk.putJob("migrate", replicas: 3, JobSpec { $0.maxConcurrent = 2 })
        var counts: [[UInt64]] = []
        for slot in 1...3 as ClosedRange<UInt64> {
            try desk.endTask(of: "migrate", slot: slot, as: .complete)
            counts += try desk.listJobs().map { [$0.desired, $0.completed] }
        }
        #expect(counts == [[2, 1], [1, 2], [0, 3]])
    }

    @Test func `a scheduled job shows its next run, and wants a task only after a run has failed`() throws {
        var desk = Desk()
        try desk.putJob("backup", replicas: 1, JobSpec { $0.schedule = "@daily" })
        let shown = try #require(try desk.listJobs().first)
        let (service, due) = (try #require(shown.service), Timestamp(seconds: 86_400))
        #expect(shown.desired == 0 && shown.nextRun == due)
        var run = JobRun {
            ($0.serviceID, $0.after, $0.scheduled) = (service.id, service.jobStatus?.scheduled ?? .zero, due)
        }
        desk.apply(.changeTasks(ChangeTasks { $0.runs = [run] }))
        try desk.endTask(of: "backup", slot: 1, as: .failed)
        (run.after, run.endedIteration) = (due, 1)
        desk.apply(.changeTasks(ChangeTasks { $0.runs = [run] }))
        #expect(try desk.listJobs().map { [$0.desired, $0.completed, $0.nextRun.seconds] } == [[1, 0, 2 * 86_400]])
    }
}
