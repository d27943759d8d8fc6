import Model
import Wire

// MARK: - The mode, and jobs

extension ServiceReader {
    /// Reads `deploy.mode`, `deploy.replicas` and the service's schedule, which by itself makes it a replicated job.
    mutating func readMode(_ deploy: inout Section, _ spec: inout ServiceSpec) {
        var job = readSchedule()
        let modes: KeyValuePairs = [
            "replicated": (isGlobal: false, isJob: false), "global": (isGlobal: true, isJob: false),
            "replicated-job": (isGlobal: false, isJob: true), "global-job": (isGlobal: true, isJob: true),
        ]
        let mode = deploy.choice("mode", modes) ?? (isGlobal: false, isJob: !job.schedule.isEmpty)
        let scale = section.number("scale")
        let replicas = deploy.number("replicas") ?? scale
        if scale != nil, scale != replicas {
            report.error(section.mark(of: "scale"), "\(section.name("scale")) contradicts deploy.replicas; keep one")
        }
        if mode.isGlobal {
            spec.global = GlobalMode()
            if replicas != nil {
                report.error(
                    deploy.mark(of: "replicas"), "\(deploy.name("replicas")): a global service runs one task per node")
            }
        } else {
            spec.replicated = ReplicatedMode { $0.replicas = replicas ?? 1 }
            // As in Swarm, all of a run's tasks start at once.
            job.maxConcurrent = replicas ?? 1
        }
        if mode.isJob {
            spec.job = job
        } else if !job.schedule.isEmpty {
            report.error(
                deploy.mark(of: "mode"),
                "\(deploy.name("mode")) must be replicated-job or global-job, since the service has a schedule")
        }
    }

    private mutating func readSchedule() -> JobSpec {
        var job = JobSpec()
        job.schedule = section.text("x-conclave-schedule") ?? ""
        job.timeZone = section.text("x-conclave-time-zone") ?? ""
        job.skipsWhileRunning = section.boolean("x-conclave-skip-running") ?? false
        guard job.schedule.isEmpty else { return job }
        for key in ["x-conclave-time-zone", "x-conclave-skip-running"] where section.node(key) != nil {
            report.error(section.mark(of: key), "\(section.name(key)) needs x-conclave-schedule")
        }
        return JobSpec()
    }

    /// A job's task that has succeeded is never restarted, and a changed job runs again instead of being updated.
    func adaptToJob(_ deploy: inout Section, _ task: inout TaskSpec) {
        var restart = task.restart ?? RestartPolicy()
        if restart.condition != .none { restart.condition = .onFailure }
        task.restart = restart
        for key in ["update_config", "rollback_config"] where deploy.node(key)?.asksNothing == false {
            deploy.note(key, "is ignored: a job that is changed runs again")
        }
    }
}
