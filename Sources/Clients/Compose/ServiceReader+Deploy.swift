import Model
import Text
import Wire

extension ServiceReader {
    mutating func readDeploy(_ spec: inout ServiceSpec, _ task: inout TaskSpec) {
        spec.replicated = ReplicatedMode { $0.replicas = 1 }
        task.restart = readRestart()
        guard var deploy = section.section("deploy") else { return }
        for (key, value) in deploy.pairs("labels") { spec.labels[key] = value ?? "" }
        readMode(&deploy, &spec)
        spec.update = deploy.section("update_config").map { readUpdateConfig($0, isRollback: false) }
        spec.rollback = deploy.section("rollback_config").map { readUpdateConfig($0, isRollback: true) }
        if let restart = deploy.section("restart_policy") { task.restart = readRestartPolicy(restart) }
        if let placement = deploy.section("placement") { task.placement = self.placement(placement) }
        if var resources = deploy.section("resources") {
            task.limits = resources.section("limits").map(limits)
            task.reservations = resources.section("reservations").map(reservations)
            resources.reportUnsupportedKeys(["memory_swap": Self.oneEngine, "memory_swappiness": Self.oneEngine])
            resources.reportUnknownKeys()
        }
        if let mode = deploy.text("endpoint_mode") {
            deploy.report.unsupported(
                deploy.mark(of: "endpoint_mode"),
                "\(deploy.name("endpoint_mode")) \(mode.printable) is not supported: services have no address of their "
                    + "own")
        }
        deploy.reportUnknownKeys()
    }

    private func readMode(_ deploy: inout Section, _ spec: inout ServiceSpec) {
        let replicas = deploy.number("replicas")
        switch deploy.text("mode") {
        case nil, "replicated":
            if let replicas { spec.replicated?.replicas = replicas }
        case "global":
            spec.replicated = nil
            spec.global = GlobalMode()
            if replicas != nil {
                report.error(
                    deploy.mark(of: "replicas"), "\(deploy.name("replicas")): a global service runs one task per node")
            }
        case let mode? where ["replicated-job", "global-job"].contains(mode):
            report.unsupported(
                deploy.mark(of: "mode"),
                "\(deploy.name("mode")) \(mode) is not supported: only replicated and global are")
        case _?: report.error(deploy.mark(of: "mode"), "\(deploy.name("mode")) must be one of replicated, global")
        }
    }

    private func readUpdateConfig(_ given: Section, isRollback: Bool) -> UpdateConfig {
        var inner = given
        var config = UpdateConfig()
        config.parallelism = inner.number("parallelism")
        config.delayMilliseconds = inner.milliseconds("delay") ?? 0
        let actions: KeyValuePairs<String, FailureAction> =
            isRollback
            ? ["pause": .pause, "continue": .continue]
            : ["pause": .pause, "continue": .continue, "rollback": .rollback]
        config.failureAction = inner.choice("failure_action", actions) ?? .unspecified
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
        policy.condition =
            inner.choice("condition", ["none": RestartCondition.none, "on-failure": .onFailure, "any": .any])
            ?? .unspecified
        policy.delayMilliseconds = inner.milliseconds("delay")
        policy.maxAttempts = UInt32(clamping: inner.number("max_attempts") ?? 0)
        policy.windowMilliseconds = inner.milliseconds("window") ?? 0
        inner.reportUnknownKeys()
        return policy
    }

    /// Reads the older key `restart`: `no`, `always`, `unless-stopped`, `on-failure[:times]`.
    private mutating func readRestart() -> RestartPolicy? {
        guard let text = section.text("restart") else { return nil }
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

    private func placement(_ given: Section) -> Placement {
        var inner = given
        var placement = Placement()
        placement.constraints = inner.texts("constraints")
        for (index, item) in inner.items("preferences").enumerated() {
            guard
                var preference = Section(item, path: inner.name("preferences[\(index)]"), report: report)
            else { continue }
            if let spread = preference.text("spread") { placement.spread.append(spread) }
            preference.reportUnknownKeys()
        }
        placement.maxReplicas = inner.number("max_replicas_per_node") ?? 0
        inner.reportUnknownKeys()
        return placement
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
        let devices = "nodes do not track devices"
        inner.reportUnsupportedKeys(["devices": devices, "generic_resources": devices])
        inner.reportUnknownKeys()
        return resources
    }

    private func readResources(_ inner: inout Section) -> Resources {
        Resources {
            $0.cpuNano = inner.processors("cpus") ?? 0
            $0.memoryBytes = inner.bytes("memory") ?? 0
        }
    }

    private static let oneEngine = "it is for standalone containers; use deploy.resources"

    /// Reports the compose keys that are not supported, each with the reason.
    mutating func reportUnsupportedKeys() {
        let engine = Self.oneEngine
        let isolation = "a task's isolation can't be changed"
        section.reportUnsupportedKeys([
            "build": "images are not built here; build and push the image, then set image",
            "ports": "there is no ingress network; use network_mode: host and let the program listen",
            "expose": "tasks on the same network can already reach each other's ports",
            "depends_on": "tasks start in any order and are restarted when they fail",
            "container_name": "containers are named after their service and slot", "links": "use a network and aliases",
            "external_links": "use a network and aliases", "scale": "use deploy.replicas",
            "profiles": "a stack is always deployed as a whole", "extends": "use YAML anchors, or several -c files",
            "pull_policy": "an image is pulled only if the node lacks it",
            "pull_refresh_after": "an image is pulled only if the node lacks it", "label_file": "use labels",
            "models": "language models are not run here", "platform": "use a placement constraint",
            "privileged": isolation, "security_opt": isolation, "userns_mode": isolation, "pid": isolation,
            "ipc": isolation, "uts": isolation, "cgroup": isolation, "cgroup_parent": isolation,
            "cgroupns_mode": isolation,
            "credential_spec": "it applies only to Windows", "isolation": "it applies only to Windows",
            "devices": "host devices are not passed to tasks", "gpus": "host devices are not passed to tasks",
            "device_cgroup_rules": "host devices are not passed to tasks",
            "sysctls": "tasks use the node's kernel settings", "dns": "tasks use the node's DNS settings",
            "dns_search": "tasks use the node's DNS settings", "dns_opt": "tasks use the node's DNS settings",
            "domainname": "include it in hostname", "mac_address": "the container engine assigns addresses",
            "logging": "output is kept by the node; see conclave service logs",
            "shm_size": "mount a tmpfs at /dev/shm", "runtime": "configure it in the container engine",
            "volumes_from": "mount a named volume in both services",
            "volume_driver": "set the driver under the top-level volumes",
            "storage_opt": "configure it in the container engine", "oom_kill_disable": engine, "oom_score_adj": engine,
            "mem_limit": engine, "mem_reservation": engine, "memswap_limit": engine, "mem_swappiness": engine,
            "cpus": engine, "cpu_shares": engine, "cpu_quota": engine, "cpu_period": engine, "cpu_count": engine,
            "cpu_percent": engine, "cpu_rt_period": engine, "cpu_rt_runtime": engine, "cpuset": engine,
            "pids_limit": engine, "blkio_config": engine, "annotations": "the container engine does not use them",
            "attach": "deploying a stack does not attach to its output",
            "develop": "it applies only to local development",
            "provider": "services are containers or processes", "post_start": "run it from the program itself",
            "pre_stop": "run it from the program itself", "use_api_socket": isolation,
        ])
    }
}
