import Model
import Queries
import Schedules
import SharedRules
import Store

// Warnings for users of swarm-cronjob, a tool that runs Swarm services on a schedule given in their labels.
//
// The managers follow those labels themselves. A user may not expect that, and some labels can't be followed exactly,
// so the reply says what each service's labels have done.

extension Caveats {
    /// Warnings about the labels `swarm.cronjob.*` of the specs that a command has stored, and about a swarm-cronjob
    /// that would run the same jobs a second time.
    func jobCaveats(of changes: [Change]) -> [String] {
        var seen: Set<ServiceID> = []
        let changed = changes.compactMap { change -> ServiceSpec? in
            guard case .service(let id) = change.object, let service = store.services[id],
                service.meta?.specRevision == change.index, seen.insert(id).inserted
            else { return nil }
            return service.spec
        }
        let lines = changed.compactMap(Self.labelCaveat)
        guard !lines.isEmpty || changed.contains(where: \.runsSwarmCronjob),
            let scheduler = store.allServices.first(where: { $0.spec?.runsSwarmCronjob == true })
        else { return lines }
        return [
            "service \(scheduler.name) runs swarm-cronjob, but the managers follow the labels \(CronLabels.prefix)* "
                + "themselves, and its TZ does not apply; remove that service, also from its stack file, so that no job runs twice"
        ] + lines
    }

    private static func labelCaveat(_ spec: ServiceSpec) -> String? {
        let labels = CronLabels(spec)
        guard labels.areInUse else { return nil }
        let ignored = "the labels \(CronLabels.prefix)* of service \(spec.name) are not followed"
        guard let job = spec.job else {
            return spec.keepsTasksRunning
                ? "\(ignored), since it keeps tasks running; give it 0 replicas, or the restart condition none"
                : "\(ignored), so it never runs: \(labels.fault(in: spec))"
        }
        guard job.schedule == labels.schedule else { return "\(ignored), since the job has a schedule of its own" }
        guard (try? Schedule(job.schedule))?.differsInRobfig != true else {
            return
                "the schedule \(job.schedule.quoted) of service \(spec.name) is read as cron reads it, and swarm-cronjob "
                + "would run it on other days; to keep those, write a step in a day field with its range, such as 0-6/2"
        }
        guard job.isFromLabels else { return nil }
        let hasZone = job.schedule.hasPrefix("TZ=") || job.schedule.hasPrefix("CRON_TZ=") || !job.timeZone.isEmpty
        return "the labels \(CronLabels.prefix)* make service \(spec.name) a job that runs only at "
            + job.schedule.quoted + (hasZone ? "" : ", in UTC unless the schedule begins with CRON_TZ=ZONE")
    }
}

extension ServiceSpec {
    fileprivate var runsSwarmCronjob: Bool {
        task?.container.map { ImageName($0.image).repository.split(separator: "/").last == "swarm-cronjob" } ?? false
    }
}
