import Model
import Queries
import Schedules
import SharedRules
import Store

/// Refuses a job whose settings can't be followed, such as a schedule that is never due, and turns a service with the
/// labels of the program swarm-cronjob (`swarm.cronjob.*`) into a scheduled job.
///
/// Time zones come from a host's files, which may differ between managers. So the leader does this before it proposes a
/// spec: the log holds the result, and apply reads neither schedules nor time zones.
package struct JobAdmission {
    private let store: ReplicatedStore
    private let zones: (any ZoneDatabase)?
    private let time: Timestamp

    package init(_ store: ReplicatedStore, zones: (any ZoneDatabase)?, at time: Timestamp) {
        self.store = store
        self.zones = zones
        self.time = time
    }

    /// The command to propose in place of `command`.
    ///
    /// - Throws: `invalid`, naming the service and the setting.
    package func admitCommand(_ command: Command) throws(Failure) -> Command {
        if case .updateService(let update) = command, Self.isScaling(store.service(update.id)?.spec, to: update.spec) {
            return command
        }
        return try SpecAdmission.admitServiceSpec(in: command, store, by: admitSpec)
    }

    /// Whether only the replicas of an ordinary service change. That starts its tasks now, whatever its labels say.
    private static func isScaling(_ held: ServiceSpec?, to spec: ServiceSpec?) -> Bool {
        guard var held, held.job == nil, held.replicated != spec?.replicated else { return false }
        held.replicated = spec?.replicated
        return held == spec
    }

    private func admitSpec(_ spec: ServiceSpec?, replacing held: ServiceSpec?) throws(Failure) -> ServiceSpec? {
        guard let spec else { return nil }
        do throws(Failure) {
            let admitted = try followLabels(of: spec, replacing: held)
            try checkJob(of: admitted)
            return admitted
        } catch {
            // Swarm takes any labels, so an ordinary service only gets a caveat for wrong ones.
            if held?.job == nil, spec.job == nil { return spec }
            var failure = error
            failure.message = "service \(spec.name): \(failure.message)"
            throw failure
        }
    }

    /// Derives the job's settings from the labels. While the labels are in use, a direct change of those settings is
    /// refused; once they are gone, the job becomes an ordinary service again.
    private func followLabels(of spec: ServiceSpec, replacing held: ServiceSpec?) throws(Failure) -> ServiceSpec {
        var spec = spec
        let labels = CronLabels(spec)
        if spec.job?.isFromLabels == true {
            // A client has read the spec, and sends it back with the job settings that were derived from the labels.
            let keepsReplicas = spec.replicated == held?.replicated
            guard spec.job == held?.job else {
                guard !labels.areInUse || held == nil else { throw Self.settingsRefusal }
                spec.job?.isFromLabels = labels.areInUse
                if labels.areInUse { try labels.applySettings(to: &spec) }
                return spec
            }
            guard keepsReplicas || !labels.areInUse else { throw Self.settingsRefusal }
            spec.job = nil
            if keepsReplicas { spec.replicated?.replicas = 0 }
        }
        if labels.areInUse, !spec.keepsTasksRunning, spec.job?.isScheduled != true {
            try labels.applySettings(to: &spec)
        }
        return spec
    }

    private static let settingsRefusal = Failure(
        .invalid, "its schedule and replicas come from the labels \(CronLabels.prefix)*",
        try: "conclave service update --label-add, with \(CronLabels.prefix)schedule, replicas or enable")

    private func checkJob(of spec: ServiceSpec) throws(Failure) {
        guard let job = spec.job else { return }
        guard spec.global == nil || job.maxConcurrent == 0 else {
            throw Failure(.invalid, "max-concurrent can only be used with replicated-job mode")
        }
        guard job.isScheduled else {
            guard job.timeZone.isEmpty, !job.skipsWhileRunning else {
                throw Failure(.invalid, "a time zone and skip-running need a schedule", try: "add a schedule")
            }
            return
        }
        guard try Timetable(job, zones: zones).nextRun(after: time) != nil else {
            throw Failure(
                .invalid, "the schedule \(job.schedule.quoted) is never due",
                why: "no month that it names has such a day, or the zone's clocks skip its times",
                try: "another day or time")
        }
    }
}
