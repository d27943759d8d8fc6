import Model
import Wire

extension ServiceReader {
    mutating func readDeploy(_ spec: inout ServiceSpec, _ task: inout TaskSpec) {
        var deploy =
            section.section("deploy")
            ?? Section(YAMLMapping(), path: section.name("deploy"), mark: mark, report: report)
        for (key, value) in deploy.pairs("labels") { spec.labels[key] = value ?? "" }
        readMode(&deploy, &spec)
        task.restart = readRestart()
        if let restart = deploy.section("restart_policy") {
            task.restart = readRestartPolicy(restart)
        } else if task.restart?.condition == RestartCondition.none {
            section.note(
                "restart", "is obeyed, while Swarm restarts the task anyway; remove it to get Swarm's behaviour",
                isOnSwarm: true)
        }
        if spec.job != nil {
            adaptToJob(&deploy, &task)
        } else {
            spec.update = deploy.section("update_config").map { readUpdateConfig($0, isRollback: false) }
            spec.rollback = deploy.section("rollback_config").map { readUpdateConfig($0, isRollback: true) }
        }
        task.placement = deploy.section("placement").map { placement($0, isGlobal: spec.global != nil) }
        if var resources = deploy.section("resources") {
            task.limits = resources.section("limits").map(limits)
            task.reservations = resources.section("reservations").map(reservations)
            resources.reportUnsupportedKeys(["memory_swap": Self.noSwap, "memory_swappiness": Self.noSwap])
            resources.reportUnknownKeys()
        }
        let endpointMode = deploy.text("endpoint_mode")?.lowercased() ?? ""
        if !["", "vip", "dnsrr"].contains(endpointMode) {
            report.error(deploy.mark(of: "endpoint_mode"), "\(deploy.name("endpoint_mode")) must be one of vip, dnsrr")
        }
        spec.usesDNSRoundRobin = endpointMode == "dnsrr"
        deploy.reportUnknownKeys()
    }

    private func readUpdateConfig(_ given: Section, isRollback: Bool) -> UpdateConfig {
        var inner = given
        var config = UpdateConfig()
        config.parallelism = inner.number("parallelism")
        config.delayMilliseconds = inner.milliseconds("delay") ?? 0
        let actions: KeyValuePairs<String, FailureAction> = [
            "pause": .pause, "continue": .continue, "rollback": .rollback,
        ]
        config.failureAction = inner.choice("failure_action", actions) ?? .unspecified
        if isRollback, config.failureAction == .rollback {
            inner.note("failure_action", "rollback is read as pause, as in Swarm: a rollback is not rolled back")
            config.failureAction = .pause
        }
        config.monitorMilliseconds = inner.milliseconds("monitor")
        config.maxFailureRatio = inner.ratio("max_failure_ratio") ?? 0
        config.order =
            inner.choice("order", ["stop-first": UpdateOrder.stopFirst, "start-first": .startFirst]) ?? .unspecified
        inner.reportUnknownKeys()
        return config
    }

    private func readRestartPolicy(_ given: Section) -> RestartPolicy {
        var inner = given
        var policy = RestartPolicy()
        // Compose also takes the words of `restart` here.
        let words: [String?: RestartCondition] = ["no": .none, "always": .any, "unless-stopped": .any]
        policy.condition =
            words[inner.node("condition")?.text]
            ?? inner.choice("condition", ["none": RestartCondition.none, "on-failure": .onFailure, "any": .any])
            ?? .unspecified
        policy.delayMilliseconds = inner.milliseconds("delay")
        policy.maxAttempts = UInt32(clamping: inner.number("max_attempts") ?? 0)
        policy.windowMilliseconds = inner.milliseconds("window") ?? 0
        inner.reportUnknownKeys()
        return policy
    }

    /// Reads the older key `restart`: `no`, `always`, `unless-stopped`, `on-failure[:times]`.
    private mutating func readRestart() -> RestartPolicy? {
        guard let text = section.text("restart"), !text.isEmpty else { return nil }
        var policy = RestartPolicy()
        let parts = text.split(separator: ":", maxSplits: 1).map(String.init)
        switch parts.first {
        case "no", "false": policy.condition = .none
        case "always", "unless-stopped": policy.condition = .any
        case "on-failure":
            policy.condition = .onFailure
            if parts.count == 2 {
                guard let times = UInt32(parts[1]) else { fallthrough }
                policy.maxAttempts = times
            }
        default:
            report.error(
                section.mark(of: "restart"),
                "\(section.name("restart")) must be no, always, unless-stopped or on-failure:TIMES")
        }
        return policy
    }

    private func placement(_ given: Section, isGlobal: Bool) -> Placement {
        var inner = given
        var placement = Placement()
        placement.constraints = inner.texts("constraints")
        for (index, item) in inner.items("preferences").enumerated() {
            guard
                var preference = Section(item, path: inner.name("preferences[\(index)]"), report: report)
            else { continue }
            if let label = spreadLabel(&preference) { placement.spread.append(label) }
            preference.reportUnknownKeys()
        }
        placement.maxReplicas = inner.number("max_replicas_per_node") ?? 0
        if isGlobal, placement.maxReplicas != 0 {
            inner.note("max_replicas_per_node", "has no effect: a global service runs one task per node")
            placement.maxReplicas = 0
        }
        inner.reportUnknownKeys()
        return placement
    }

    /// The label of `spread`, with its prefix in lower case.
    private func spreadLabel(_ preference: inout Section) -> String? {
        guard let text = preference.text("spread") else { return nil }
        for prefix in ["node.labels.", "engine.labels."]
        where text.count > prefix.count && text.lowercased().hasPrefix(prefix) {
            return prefix + text.dropFirst(prefix.count)
        }
        preference.noteIgnoredKeys([
            "spread": "it must be a label such as node.labels.zone; tasks are spread over the nodes anyway"
        ])
        return nil
    }

    private func limits(_ given: Section) -> Resources {
        var inner = given
        var resources = readResources(&inner)
        resources.pids = inner.number("pids") ?? 0
        inner.reportUnknownKeys()
        return resources
    }

    private func reservations(_ given: Section) -> Resources {
        var inner = given
        let resources = readResources(&inner)
        inner.reportUnsupportedKeys(["devices": "nodes do not track devices"])
        if inner.node("generic_resources")?.asksNothing == false {
            inner.note(
                "generic_resources", "is ignored: nodes do not track them; use a constraint together with devices")
        }
        inner.reportUnknownKeys()
        return resources
    }

    private func readResources(_ inner: inout Section) -> Resources {
        Resources {
            $0.cpuNano = inner.processors("cpus") ?? 0
            $0.memoryBytes = inner.bytes("memory") ?? 0
        }
    }
}
