import DockerJSON
import Model
import Text
import Wire

/// Writes a service's spec as Swarm's API does.
struct SpecWriter {
    let networks: [Network]
    /// What the spec's image tag has resolved to; empty: nothing yet.
    let digest: String
    var insertsDefaults = false
    var spellings = Spellings()

    func serviceJSON(_ spec: ServiceSpec) -> JSON {
        var template = taskMembers(
            spec.task ?? TaskSpec(), isFromStackFile: spec.labels["com.docker.stack.image"] != nil)
        template.append("Runtime", "container")
        var object = JSONObject()
        object.add("Name", spec.name)
        object.append("Labels", spec.labels.apiLabels.dockerJSON)
        object.append("TaskTemplate", .object(template))
        object.append("Mode", modeJSON(spec))
        addUpdateConfig(spec.update, "UpdateConfig", to: &object)
        addUpdateConfig(spec.rollback, "RollbackConfig", to: &object)
        object.append("EndpointSpec", spec.apiEndpointJSON)
        return .object(object)
    }

    func taskMembers(_ task: TaskSpec, isFromStackFile: Bool) -> JSONObject {
        var object = JSONObject()
        object.append("ContainerSpec", containerJSON(task, isFromStackFile: isFromStackFile))
        var resources = JSONObject()
        if let limits = task.limits { resources.append("Limits", Self.resourcesJSON(limits, pids: limits.pids)) }
        if let reserved = task.reservations { resources.append("Reservations", Self.resourcesJSON(reserved, pids: 0)) }
        object.append("Resources", .object(resources))
        if let restart = orDefault(task.restart) { object.append("RestartPolicy", restartJSON(restart)) }
        object.append("Placement", placementJSON(task.placement ?? Placement()))
        object.add("Networks", list: task.networks.map(attachmentJSON))
        if let logging = task.logging {
            object.add("LogDriver") {
                $0.add("Name", logging.name)
                $0.add("Options", logging.options)
            }
        }
        object.append("ForceUpdate", .clamped(task.forceUpdate))
        return object
    }

    /// A job that the labels `swarm.cronjob.*` made is shown as the ordinary service that its user wrote.
    private func modeJSON(_ spec: ServiceSpec) -> JSON {
        var shown = ServiceSpec()
        (shown.replicated, shown.global) = (spec.replicated, spec.global)
        if spec.job?.isFromLabels == true {
            shown.replicated?.replicas = min(spellings.number("Replicas") ?? 0, StoreLimits.replicas)
        } else if var job = spec.job {
            job.maxConcurrent = min(job.maxConcurrent, UInt64(Int64.max))
            shown.job = job
        }
        return shown.modeJSON
    }

    private func addUpdateConfig(_ config: UpdateConfig?, _ key: String, to spec: inout JSONObject) {
        guard let config = orDefault(config) else { return }
        let monitor = insertsDefaults ? config.effectiveMonitorMilliseconds : config.monitorMilliseconds ?? 0
        let isRespelt = config.failureAction == .pause && spellings["\(key).FailureAction"] != nil
        spec.add(key) {
            $0.append("Parallelism", .clamped(config.effectiveParallelism))
            $0.add("Delay", nanoseconds(config.delayMilliseconds, "\(key).Delay"))
            $0.add("FailureAction", (isRespelt ? .rollback : config.failureAction).dockerWord)
            $0.add("Monitor", nanoseconds(monitor, "\(key).Monitor"))
            $0.append("MaxFailureRatio", config.ratioJSON)
            $0.add("Order", config.order.dockerWord)
        }
    }

    private static func resourcesJSON(_ resources: Resources, pids: UInt64) -> JSON {
        .members {
            $0.add("NanoCPUs", resources.cpuNano)
            $0.add("MemoryBytes", resources.memoryBytes)
            $0.add("Pids", pids)
        }
    }

    private func restartJSON(_ policy: RestartPolicy) -> JSON {
        .members {
            $0.add("Condition", policy.condition.dockerWord)
            if insertsDefaults || policy.delayMilliseconds != nil {
                $0.append("Delay", .clamped(nanoseconds(policy.effectiveDelayMilliseconds, "RestartPolicy.Delay")))
            }
            $0.append("MaxAttempts", JSON(policy.maxAttempts))
            if policy.windowMilliseconds != 0 || spellings["RestartPolicy.Window"] == "0" {
                $0.append("Window", .clamped(nanoseconds(policy.windowMilliseconds, "RestartPolicy.Window")))
            }
        }
    }

    private func placementJSON(_ placement: Placement) -> JSON {
        let spread = written(placement.spread, "Preferences", Spellings.spread)
        let platforms = (spellings.list("Platforms") ?? []).map { text in
            JSON.members { platform in
                platform.add("Architecture", String(text.drop { $0 != "/" }.dropFirst()))
                platform.add("OS", String(text.prefix { $0 != "/" }))
            }
        }
        var object = JSONObject()
        object.add("Constraints", placement.constraints)
        object.add("Preferences", list: spread.map { ["Spread": ["SpreadDescriptor": .string($0)]] })
        object.add(
            "MaxReplicas", placement.maxReplicas != 0 ? placement.maxReplicas : spellings.number("MaxReplicas") ?? 0)
        object.add("Platforms", list: platforms)
        return .object(object)
    }

    private func attachmentJSON(_ attachment: NetworkAttachment) -> JSON {
        let id = networks.first { $0.name == attachment.network }?.apiID ?? Network.apiID(ofName: attachment.network)
        return .members {
            $0.add("Target", id)
            $0.add("Aliases", attachment.aliases)
        }
    }

    // MARK: - Helpers

    func orDefault<Part: Message>(_ part: Part?) -> Part? { insertsDefaults ? part ?? Part() : part }

    func nanoseconds(_ milliseconds: UInt64, _ key: @autoclosure () -> String) -> UInt64 {
        if let written = spellings.number(key()), Spellings.milliseconds(written) == milliseconds { return written }
        return milliseconds.inNanoseconds
    }

    func written(_ stored: [String], _ key: String, _ meaning: ([String]) -> [String]) -> [String] {
        if let written = spellings.list(key), meaning(written) == stored { written } else { stored }
    }
}

extension ServiceSpec {
    func apiJSON(networks: [Network], digest: String, insertsDefaults: Bool) -> JSON {
        SpecWriter(
            networks: networks, digest: digest, insertsDefaults: insertsDefaults, spellings: Spellings(in: labels)
        )
        .serviceJSON(self)
    }

    var apiEndpointJSON: JSON {
        .members {
            $0.add("Mode", usesDNSRoundRobin ? "dnsrr" : "vip")
            $0.add("Ports", list: (task?.ports ?? []).map(\.apiJSON))
        }
    }
}

extension PortConfig {
    /// Swarm's ports have no address.
    var apiJSON: JSON {
        var port = self
        port.address = ""
        return port.dockerJSON
    }
}
