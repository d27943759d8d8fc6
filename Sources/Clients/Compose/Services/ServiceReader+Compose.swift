import Meanings
import Model
import Text
import Wire

// MARK: - Compose's keys for what Swarm spells differently, or lacks

extension ServiceReader {
    /// Reads `mem_limit` and its relatives, which mean the same as their twins in `deploy.resources`.
    mutating func readLimits(_ task: inout TaskSpec) {
        let quota = section.number("cpu_quota", in: -1...Int32.max).flatMap { $0 > 0 ? UInt64($0) : nil }
        let period = section.number("cpu_period", in: 0...1_000_000).flatMap { $0 > 0 ? UInt64($0) : nil }
        let processes = section.number("pids_limit", in: -1...Int32.max).map { UInt64(clamping: $0) }
        set(\.memoryBytes, of: &task.limits, to: section.bytes("mem_limit"), by: "mem_limit")
        set(\.memoryBytes, of: &task.reservations, to: section.bytes("mem_reservation"), by: "mem_reservation")
        set(\.cpuNano, of: &task.limits, to: section.processors("cpus"), by: "cpus")
        set(\.cpuNano, of: &task.limits, to: quota.map { $0 * 1_000_000_000 / (period ?? 100_000) }, by: "cpu_quota")
        set(\.pids, of: &task.limits, to: processes, by: "pids_limit")
        let memory = task.limits?.memoryBytes ?? 0
        let swap = section.text("memswap_limit").map { UInt64(clamping: (try? Quantities.read(bytes: $0)) ?? .max) }
        if memory > 0, swap ?? 0 > memory { section.note("memswap_limit", "is ignored: \(Self.noSwap)") }
        if section.number("mem_swappiness", in: -1...100) ?? 0 > 0 {
            section.note("mem_swappiness", "is ignored: \(Self.noSwap)")
        }
        if section.boolean("oom_kill_disable") == true {
            section.note("oom_kill_disable", "is ignored: a task that exceeds its memory limit is killed")
        }
    }

    private func set(
        _ field: WritableKeyPath<Resources, UInt64>, of resources: inout Resources?, to value: UInt64?, by key: String
    ) {
        guard let value, value > 0 else { return }
        var changed = resources ?? Resources()
        if ![0, value].contains(changed[keyPath: field]) {
            report.error(
                section.mark(of: key), "\(section.name(key)) contradicts another limit of the service; keep one")
        }
        changed[keyPath: field] = value
        resources = changed
    }

    /// A node pulls the image for its own processor, so the platform chooses the nodes.
    mutating func readPlatform(_ task: inout TaskSpec) {
        guard let text = section.text("platform") else { return }
        let parts = text.lowercased().split(separator: "/").drop { $0 == "linux" }
        guard let named = parts.first else { return }
        guard let processor = Processor(named: named) else {
            return report.unsupported(
                section.mark(of: "platform"),
                "\(section.name("platform")) is not supported: nodes run only linux/amd64 and linux/arm64")
        }
        var placement = task.placement ?? Placement()
        placement.constraints.append("node.platform.arch==\(processor.kernelName)")
        task.placement = placement
    }

    mutating func readPullPolicy(_ container: inout ContainerSpec) {
        let policy = section.text("pull_policy") ?? ""
        section.skipKeys(["pull_refresh_after": "the tag is looked up at each deploy"])
        switch policy {
        case "", "missing", "if_not_present": break
        case "never", "build": container.neverPulls = true
        case "always", "daily", "weekly", "refresh",
            _ where policy.hasPrefix("every_"):
            isAlwaysPulled = true
        default:
            report.error(
                section.mark(of: "pull_policy"),
                "\(section.name("pull_policy")) must be always, missing, never or build")
        }
        guard container.image.isEmpty, section.mapping["build"] != nil else { return }
        // The name that `docker compose build` gives it. A registry's image of that name would be a stranger's.
        container.image = "\(context.stack)-\(name)".lowercased()
        container.neverPulls = true
    }

    /// Reads `container_name`, `links` and `external_links`. A link without an alias changes nothing.
    mutating func readNames(_ spec: inout ServiceSpec, on networks: [NetworkAttachment]) {
        let joined = networks.filter { !Network.builtInNames.contains($0.network) }
        if let alias = section.text("container_name"), !["", spec.name].contains(alias),
            joined.contains(where: { !$0.aliases.contains(alias) })
        {
            spec.aliases = [alias]
        }
        for (key, prefix) in [("links", "\(context.stack)_"), ("external_links", "")] {
            let links = section.texts(key).compactMap(NameLink.init).filter { $0.alias != $0.name }
            spec.links += links.map { "\(prefix)\($0.name):\($0.alias)" }
        }
    }

    /// Reads the plain options that are items of `security_opt`, and notes the other items.
    mutating func readSecurityOptions(_ program: inout ProgramSpec) {
        let key = "security_opt"
        for text in section.texts(key) {
            let parts = text.split(maxSplits: 1) { $0 == ":" || $0 == "=" }.map(String.init)
            guard let option = PlainOption.all.first(where: { $0.stackList == key && $0.stackKey == parts.first })
            else {
                section.note(key, "is ignored, as in Swarm, except for no-new-privileges: \(Self.isolation)")
                continue
            }
            if let expected = option.set(parts.dropFirst().first ?? "true", in: &program) {
                report.error(section.mark(of: key), "\(section.name(key)): \(option.stackKey) must be \(expected)")
            }
        }
    }
}
