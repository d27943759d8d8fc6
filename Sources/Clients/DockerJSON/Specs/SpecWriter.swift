import Meanings
import Model
import Text
import Wire

/// Writes a service's spec and its parts as Docker's JSON, in one of two dialects.
///
/// An option that is no `PlainOption` is one `add` in the function for its object, in the order of Swarm's API. One that
/// Swarm lacks goes under `if dialect == .inspect`, since the API's clients would drop it.
package struct SpecWriter {
    enum Dialect {
        /// For `conclave inspect` and its templates. Defaults are filled in and empty members are shown, so that a
        /// template finds them. Conclave's own options are included.
        case inspect
        /// The form of Swarm's API: only Swarm's members, without the empty ones, spelled as the client wrote them.
        case api
    }

    let dialect: Dialect
    private(set) var insertsDefaults = true
    private(set) var spellings = Spellings()
    /// The digest to which the spec's image tag was resolved; empty: the image is shown as it is stored.
    private(set) var digest = ""
    /// The `Target` of an attachment to the network with the given name.
    private(set) var networkTarget: (String) -> String = { $0 }

    package static var inspect: SpecWriter { SpecWriter(dialect: .inspect) }

    /// - Parameter networkID: the ID by which Docker's clients know the network with the given name.
    package static func api(
        insertsDefaults: Bool = false, spellings: Spellings = Spellings(), digest: String = "",
        networkID: @escaping (String) -> String = { $0 }
    ) -> SpecWriter {
        SpecWriter(
            dialect: .api, insertsDefaults: insertsDefaults, spellings: spellings, digest: digest,
            networkTarget: networkID)
    }
}

// MARK: - The service

extension SpecWriter {
    package func serviceJSON(_ spec: ServiceSpec) -> JSON {
        var task = spec.task ?? TaskSpec()
        // A job's task that has succeeded is never restarted.
        if dialect == .inspect, spec.job != nil, task.restart?.condition != RestartCondition.none {
            task.restart = task.restart ?? RestartPolicy()
            task.restart?.condition = .onFailure
        }
        return object {
            $0.add("Name", spec.name)
            $0.add("Labels", shownLabels(spec.labels), whenEmpty: .shown)
            $0.add("TaskTemplate") { template in
                addTask(task, isFromStackFile: spec.labels["com.docker.stack.image"] != nil, to: &template)
                if dialect == .api { template.add("Runtime", "container") }
            }
            $0.add("Mode", modeJSON(spec))
            addUpdateConfig(spec.update, "UpdateConfig", to: &$0)
            addUpdateConfig(spec.rollback, "RollbackConfig", to: &$0)
            $0.add("EndpointSpec", endpointJSON(spec))
            if dialect == .inspect, let job = spec.job, !job.schedule.isEmpty {
                $0.add("Schedule") { schedule in
                    schedule.add("Cron", job.schedule)
                    schedule.add("TimeZone", job.timeZone.isEmpty ? "UTC" : job.timeZone)
                    schedule.add("SkipRunning", job.skipsWhileRunning)
                }
            }
        }
    }

    private func modeJSON(_ spec: ServiceSpec) -> JSON {
        var replicated = spec.replicated
        var job = spec.job
        // A job that the labels `swarm.cronjob.*` made is shown as the ordinary service that its user wrote.
        if dialect == .api, job?.isFromLabels == true {
            job = nil
            replicated?.replicas = min(spellings.number("Replicas") ?? 0, StoreLimits.replicas)
        }
        guard spec.global == nil else { return [job == nil ? "Global" : "GlobalJob": [:]] }
        let replicas = JSON(replicated?.replicas ?? 0)
        guard let job else { return ["Replicated": ["Replicas": replicas]] }
        let counts = object {
            if job.maxConcurrent == 0 {
                $0.add("MaxConcurrent", replicas, whenEmpty: .shown)
            } else {
                $0.add("MaxConcurrent", job.maxConcurrent)
            }
            $0.add("TotalCompletions", replicas, whenEmpty: .shown)
        }
        return ["ReplicatedJob": counts]
    }

    private func addUpdateConfig(_ config: UpdateConfig?, _ key: String, to spec: inout SpecMembers) {
        guard let config = orDefault(config) else { return }
        let monitor = insertsDefaults ? config.effectiveMonitorMilliseconds : config.monitorMilliseconds ?? 0
        let isRespelt = config.failureAction == .pause && spellings["\(key).FailureAction"] != nil
        spec.add(key) {
            $0.add("Parallelism", config.effectiveParallelism, whenEmpty: .shown)
            $0.add("Delay", duration(config.delayMilliseconds, "\(key).Delay"))
            $0.add("FailureAction", (isRespelt ? .rollback : config.failureAction).dockerWord)
            $0.add("Monitor", duration(monitor, "\(key).Monitor"))
            $0.add("MaxFailureRatio", config.ratioJSON, whenEmpty: .shown)
            $0.add("Order", config.order.dockerWord)
        }
    }

    package func endpointJSON(_ spec: ServiceSpec) -> JSON {
        object {
            $0.add("Mode", spec.usesDNSRoundRobin ? "dnsrr" : "vip")
            $0.add("Ports", list: (spec.task?.ports ?? []).map(portJSON))
        }
    }

    package func portJSON(_ port: PortConfig) -> JSON {
        object {
            $0.add("Name", port.name, whenEmpty: .omitted)
            $0.add("Protocol", port.protocolName)
            $0.add("TargetPort", port.target, whenEmpty: .shown)
            $0.add("PublishedPort", port.published, whenEmpty: .omitted)
            $0.add("PublishMode", port.isHostMode ? "host" : "ingress")
            if dialect == .inspect { $0.add("HostIP", port.address, whenEmpty: .omitted) }
        }
    }
}

// MARK: - Helpers

extension SpecWriter {
    func object(_ fill: (inout SpecMembers) -> Void) -> JSON {
        var members = SpecMembers(dialect: dialect)
        fill(&members)
        return .object(members.object)
    }

    func orDefault<Part: Message>(_ part: Part?) -> Part? { insertsDefaults ? part ?? Part() : part }

    func shownLabels(_ labels: StringMap) -> StringMap { dialect == .api ? labels.apiLabels : labels }

    /// A duration in nanoseconds. `key` names its spelling.
    func duration(_ milliseconds: UInt64, _ key: @autoclosure () -> String) -> JSON {
        guard dialect == .api else { return JSON(milliseconds: milliseconds) }
        let written = spellings.number(key()).flatMap { Spellings.milliseconds($0) == milliseconds ? $0 : nil }
        return JSON(Int64(clamping: written ?? milliseconds.inNanoseconds))
    }

    /// A list as its client spelled it, while that still means what is stored.
    func written(_ stored: [String], _ key: String, _ meaning: ([String]) -> [String]) -> [String] {
        if let written = spellings.list(key), meaning(written) == stored { written } else { stored }
    }
}
