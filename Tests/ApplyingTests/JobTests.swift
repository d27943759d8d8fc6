import Bytes
import Model
import Schedules
import TestSupport
import Testing
import Text
import Wire

@testable import Admission
@testable import Queries
@testable import Reporting
@testable import SharedRules
@testable import Store
@testable import StoreSupport

/// A host that knows one zone.
private struct OneZone: ZoneDatabase {
    func rules(of name: String) throws(TextError) -> ZoneRules {
        guard name == "Europe/Lisbon" else { throw .invalid("no such file") }
        return .utc
    }
}

extension StoreFixture {
    /// Puts the service `job` as the leader would.
    ///
    /// - Returns: the caveats.
    @discardableResult
    fileprivate mutating func put(_ spec: ServiceSpec) throws(Failure) -> String {
        number += 1
        let asked: Command =
            if let held = try? store.findService(spec.name) {
                .updateService(UpdateService { ($0.id, $0.spec) = (held.id, spec) })
            } else {
                .createService(CreateService { ($0.id, $0.spec) = (ServiceID(high: 7, low: number), spec) })
            }
        let before = store.index
        let command = try JobAdmission(store, zones: OneZone(), at: Timestamp(seconds: 1000)).admitCommand(asked)
        if let failure = run(command).failure { throw failure }
        return Caveats(store).text(of: Array(store.changes(after: before) ?? []))
    }

    /// Reads the spec, changes it and sends it back, as `service update` does.
    fileprivate mutating func edit(_ change: (inout ServiceSpec) -> Void) throws(Failure) {
        var spec = held
        change(&spec)
        try put(spec)
    }

    fileprivate var job: Service { (try? store.findService("job")) ?? Service() }
    fileprivate var held: ServiceSpec { job.spec ?? ServiceSpec() }

    fileprivate func jobSpec(_ edit: (inout JobSpec) -> Void = { _ in }) -> ServiceSpec {
        var spec = spec("job")
        spec.job = JobSpec(edit)
        return spec
    }

    fileprivate func labelled(replicas: UInt64 = 0, _ labels: [String: String] = [:]) -> ServiceSpec {
        var spec = spec("job", replicas: replicas)
        for (key, value) in labels.merging(
            ["enable": "true", "schedule": "0 * * * * *"], uniquingKeysWith: { a, _ in a })
        {
            spec.labels["swarm.cronjob." + key] = value
        }
        return spec
    }
}

@Suite struct JobTests {
    @Test(arguments: [
        ("0 25 * * *", "", "service job: invalid schedule \"0 25 * * *\""),
        ("0 0 31 4 *", "", "service job: the schedule \"0 0 31 4 *\" is never due"),
        ("@daily", "Mars/Olympus", "service job: unknown time zone \"Mars/Olympus\""),
        ("TZ=../UTC @daily", "", "service job: unknown time zone \"../UTC\""),
        (
            "TZ=UTC @daily", "Europe/Lisbon",
            "service job: the schedule has two time zones, \"UTC\" and \"Europe/Lisbon\""
        ),
        ("", "Europe/Lisbon", "service job: a time zone and skip-running need a schedule"),
    ])
    func `a schedule that can't be followed is refused`(schedule: String, zone: String, message: String) {
        var fixture = StoreFixture()
        let spec = fixture.jobSpec { ($0.schedule, $0.timeZone) = (schedule, zone) }
        #expect(#expect(throws: Failure.self) { try fixture.put(spec) }?.message == message)
    }

    @Test(arguments: [true, false])
    func `a service does not become a job, nor a job a service`(isJob: Bool) throws {
        var fixture = StoreFixture()
        try fixture.put(isJob ? fixture.jobSpec() : fixture.spec("job"))
        let failure = #expect(throws: Failure.self) { try fixture.edit { $0.job = isJob ? nil : JobSpec() } }
        #expect(failure?.message == "service mode change is not allowed")
    }

    @Test func `a run is begun once, and not for a schedule that has changed since it was planned`() throws {
        var fixture = StoreFixture()
        try fixture.put(fixture.jobSpec { ($0.schedule, $0.timeZone) = ("@daily", "Europe/Lisbon") })
        #expect(fixture.job.nextRun(zones: OneZone()) == Timestamp(seconds: 86_400) && fixture.job.openRun == nil)
        func planRun(_ seconds: UInt64) -> Command {
            let (id, after) = (fixture.job.id, fixture.job.jobStatus?.scheduled ?? .zero)
            let run = JobRun { ($0.serviceID, $0.after, $0.scheduled) = (id, after, Timestamp(seconds: seconds)) }
            return .changeTasks(ChangeTasks { $0.runs = [run] })
        }
        for command in [planRun(86_400), planRun(86_401)] { fixture.run(command) }
        #expect(fixture.job.openRun == 1)
        let late = planRun(2 * 86_400)
        try fixture.edit { $0.job?.schedule = "@weekly" }
        fixture.run(late)
        #expect(fixture.job.openRun == 1)
    }

    @Test func `the labels of swarm-cronjob make a job, and the same spec again changes nothing`() throws {
        var fixture = StoreFixture()
        let spec = fixture.labelled(["replicas": "3", "skip-running": "True"])
        #expect(try fixture.put(spec).contains("make service job a job that runs only at \"0 * * * * *\", in UTC"))
        let job = fixture.job
        #expect(
            job.spec?.job
                == JobSpec { ($0.schedule, $0.skipsWhileRunning, $0.isFromLabels) = ("0 * * * * *", true, true) })
        #expect(job.spec?.replicated?.replicas == 3 && job.openRun == nil)
        try fixture.put(spec)
        try fixture.edit { _ in }
        #expect(fixture.job == job)
    }

    @Test(arguments: [("0 4 1 * */2", true), ("0 4 */2 * mon", true), ("0 4 1 * 0-6/2", false), ("0 4 */2 * *", false)])
    func `a schedule that swarm-cronjob reads in another way is warned of`(schedule: String, differs: Bool) throws {
        var fixture = StoreFixture()
        #expect(try fixture.put(fixture.labelled(["schedule": schedule])).contains("on other days") == differs)
    }

    @Test func `a job from labels is changed and ended by its labels alone`() throws {
        var fixture = StoreFixture()
        try fixture.put(fixture.labelled())
        try fixture.edit { $0.labels["swarm.cronjob.schedule"] = "@daily" }
        #expect(fixture.held.job?.schedule == "@daily")
        #expect(throws: Failure.self) { try fixture.edit { $0.replicated?.replicas = 0 } }
        #expect(throws: Failure.self) { try fixture.edit { $0.job?.schedule = "@hourly" } }
        try fixture.edit { $0.labels["swarm.cronjob.enable"] = "false" }
        #expect(fixture.held.job == nil && fixture.held.replicated?.replicas == 0 && fixture.job.jobStatus == nil)
        #expect(
            fixture.rollBack("job").failure == nil && fixture.job.nextRun(zones: nil) != nil
                && fixture.job.openRun == nil)
    }

    @Test func `the labels give a schedule to a job that has none`() throws {
        var fixture = StoreFixture()
        var spec = fixture.labelled(replicas: 2)
        spec.job = JobSpec()
        try fixture.put(spec)
        #expect(fixture.held.job == JobSpec { $0.schedule = "0 * * * * *" } && fixture.held.replicated?.replicas == 2)
    }

    @Test func `a service that keeps tasks running stays a service, and is told`() throws {
        var fixture = StoreFixture()
        #expect(
            try fixture.put(fixture.labelled(replicas: 1)).contains("are not followed, since it keeps tasks running"))
        #expect(fixture.held.job == nil)
    }

    @Test(arguments: [
        ("enable", "yes", "invalid value"), ("schedule", "", "is missing"), ("schedule", "daily", "invalid schedule"),
        ("replicas", "0", "invalid value"), ("skip-running", "2", "invalid value"),
        ("schedule", "0 0 30 2 *", "never due"),
    ])
    func `a wrong label gets a warning, and is refused for a job that runs`(key: String, value: String, why: String)
        throws
    {
        var fixture = StoreFixture()
        let spec = fixture.labelled([key: value])
        let warning = try fixture.put(spec)
        #expect(warning.contains("are not followed, so it never runs") && warning.contains(why))
        #expect(fixture.held == spec)
        try fixture.put(fixture.labelled())
        #expect(#expect(throws: Failure.self) { try fixture.put(spec) }?.code == .invalid)
    }

    @Test func `a spec of an earlier level stays as it is until it is put again`() throws {
        var fixture = StoreFixture(clustered: false)
        fixture.run(.bootstrap(.formerFounder))
        let earlier = CreateService { ($0.id, $0.spec) = (ServiceID(high: 7, low: 0), fixture.labelled()) }
        #expect(fixture.run(.createService(earlier)).failure == nil)
        fixture.run(.raiseLevel(RaiseLevel { $0.level = FeatureLevel.previous }))
        try fixture.edit { $0.replicated?.replicas = 1 }
        #expect(fixture.held == fixture.labelled(replicas: 1))
        try fixture.put(fixture.labelled(["skip-running": "true"]))
        #expect(fixture.held.job?.isFromLabels == true)
    }

    @Test func `a cluster that still runs swarm-cronjob is warned`() throws {
        var fixture = StoreFixture()
        var scheduler = fixture.spec("cron")
        scheduler.task?.container = ContainerSpec { $0.image = "crazymax/swarm-cronjob:1.14" }
        #expect(try fixture.put(scheduler).hasPrefix("service cron runs swarm-cronjob"))
        #expect(try fixture.put(fixture.labelled()).hasPrefix("service cron runs swarm-cronjob"))
        #expect(try fixture.put(fixture.spec("web")).isEmpty)
    }
}
