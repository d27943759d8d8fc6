import Bytes
import Meanings
import Model
import Text
import Wire

/// One setting of a service or secret, under its key in a stack file.
struct ShownField {
    let key: String
    /// Equal for equal settings; `nil`: it is not set.
    let identity: String?
    /// Its items in words; `nil`: they may contain a password.
    let items: [String]?
    /// Further keys that may be written for it.
    var otherKeys: [String] = []
    /// Whether its items are free text. An earlier one is then not shown, since it may have come from a variable.
    var isFreeText: Bool { Self.freeTexts.contains(key) }
    /// What it is, if its removal must be announced.
    var safeguard: String?

    private static let freeTexts = Set(
        ["container_name", "deploy.placement.constraints", "extra_hosts", "group_add", "links", "networks", "sysctls"]
            + PlainOption.all.filter { if case .text = $0.field { true } else { false } }.map(\.stackKey))

    init(_ key: String, _ items: [String], identity: String? = nil, or otherKeys: String...) {
        let items = items.filter { !$0.isEmpty }
        self.key = key
        self.items = items
        self.otherKeys = otherKeys
        self.identity = items.isEmpty ? nil : identity ?? items.joined(separator: "\0")
    }

    init(_ key: String, hidden identity: String?, safeguard: String? = nil) {
        self.key = key
        self.identity = identity
        items = nil
        self.safeguard = safeguard
    }

    init(_ key: String, hidden parts: [some Message]) { self.init(key, hidden: Self.identity(of: parts)) }

    static func identity(of parts: [some Message]) -> String? {
        parts.isEmpty ? nil : parts.map { $0.encoded().array.description }.joined()
    }

    func guarding(_ what: String) -> ShownField {
        var field = self
        field.safeguard = what
        return field
    }

    static func each(_ key: String, _ map: StringMap) -> [ShownField] {
        map.pairs.filter { ![StackLabel.namespace, StackLabel.dockerNamespace].contains($0.key) }.map {
            ShownField("\(key).\($0.key)", hidden: $0.value)
        }
    }
}

extension ServiceSpec {
    /// The settings that are changed without a restart.
    var serviceFields: [ShownField] {
        let placement = task?.placement ?? Placement()
        return ShownField.each("deploy.labels", labels) + [
            ShownField("container_name", aliases), ShownField("links", links, or: "external_links"),
            ShownField("deploy.replicas", replicated.map { ["\($0.replicas)"] } ?? [], or: "scale"),
            ShownField("deploy.endpoint_mode", usesDNSRoundRobin ? ["dnsrr"] : []),
            ShownField("deploy.update_config", hidden: [update].compactMap(\.self)),
            ShownField("deploy.rollback_config", hidden: [rollback].compactMap(\.self)),
            ShownField("deploy.placement.constraints", placement.constraints, or: "platform"),
            ShownField("deploy.placement.preferences", placement.spread),
            ShownField("deploy.placement.max_replicas_per_node", [Self.text(placement.maxReplicas)]),
            ShownField("depends_on", dependencies.map(\.conditionText)),
            ShownField("x-conclave-schedule", [job?.schedule ?? ""]).guarding("the schedule"),
            ShownField("x-conclave-time-zone", [job?.timeZone ?? ""]),
            ShownField("x-conclave-skip-running", job?.skipsWhileRunning == true ? ["true"] : []),
        ]
    }

    /// The settings whose change replaces the tasks.
    var taskFields: [ShownField] {
        let task = task ?? TaskSpec()
        let program = task.program ?? ProgramSpec()
        let container = task.container ?? ContainerSpec()
        let limits = task.limits ?? Resources()
        let reserved = task.reservations ?? Resources()
        let mounts = program.mounts.map { [$0.source, $0.target, $0.readOnly ? "ro" : ""].filter { !$0.isEmpty } }
        let ports = task.ports.map { "\($0.published == 0 ? "" : "\($0.published):")\($0.target)/\($0.protocolName)" }
        let networks = task.networks.map {
            "\($0.network)" + ($0.aliases.count > 1 ? " as \($0.aliases.joined(separator: "/"))" : "")
        }
        let resources = "deploy.resources"
        return Self.programFields(program) + ShownField.each("labels", container.labels) + [
            ShownField("image", [container.image]), ShownField("pull_policy", container.neverPulls ? ["never"] : []),
            ShownField(
                "volumes", mounts.map { $0.joined(separator: ":") }, identity: ShownField.identity(of: program.mounts),
                or: "tmpfs"),
            ShownField("ports", ports, identity: ShownField.identity(of: task.ports)),
            ShownField("networks", networks, or: "network_mode"),
            ShownField("logging", hidden: [task.logging].compactMap(\.self)),
            ShownField("restart", hidden: [task.restart].compactMap(\.self)),
            ShownField(
                "\(resources).limits.memory", [Self.size(limits.memoryBytes)], identity: "\(limits.memoryBytes)",
                or: "mem_limit"),
            ShownField(
                "\(resources).limits.cpus", [Self.processors(limits.cpuNano)], or: "cpus", "cpu_quota", "cpu_period"),
            ShownField("\(resources).limits.pids", [Self.text(limits.pids)], or: "pids_limit"),
            ShownField(
                "\(resources).reservations.memory", [Self.size(reserved.memoryBytes)],
                identity: "\(reserved.memoryBytes)", or: "mem_reservation"),
            ShownField("\(resources).reservations.cpus", [Self.processors(reserved.cpuNano)]),
            ShownField(
                "x-conclave-docker-api", hidden: task.dockerAPI == .unspecified ? nil : "\(task.dockerAPI.rawValue)"),
            ShownField(
                "x-conclave-on-partition",
                hidden: task.onPartition == .unspecified ? nil : "\(task.onPartition.rawValue)"),
            ShownField(
                "x-conclave-secret-memory", hidden: task.memory == .unspecified ? nil : "\(task.memory.rawValue)"),
        ]
    }

    private static func programFields(_ program: ProgramSpec) -> [ShownField] {
        func joined(_ words: [String]) -> String? { words.isEmpty ? nil : words.joined(separator: "\0") }
        let isOff = program.health?.test.first == "NONE"
        let health = ShownField.identity(of: [program.health].compactMap { isOff ? nil : $0 })
        let variables = program.environment.map {
            ShownField("environment.\($0.variableName)", hidden: $0.variableValue)
        }
        return variables + PlainOption.all.map { $0.shownField(in: program) } + fileFields(program) + [
            ShownField("entrypoint", hidden: joined(program.command)),
            ShownField("command", hidden: joined(program.arguments)),
            ShownField("healthcheck", hidden: health, safeguard: "the health check"),
            ShownField("healthcheck.disable", isOff ? ["true"] : []), ShownField("group_add", program.groups),
            ShownField("stop_grace_period", program.stopGraceMilliseconds.map { ["\($0)ms"] } ?? []),
            ShownField("cap_add", program.capabilitiesAdded), ShownField("cap_drop", program.capabilitiesDropped),
            ShownField("ulimits", program.ulimits.map { "\($0.name)=\($0.soft):\($0.hard)" }),
            ShownField("sysctls", program.sysctls.pairs.map { "\($0.key)=\($0.value)" }),
            ShownField("devices", program.devices.map(\.source), identity: ShownField.identity(of: program.devices)),
            ShownField("extra_hosts", program.hosts), ShownField("dns", hidden: [program.dns].compactMap(\.self)),
        ]
    }

    /// A stored reference also has its object's ID, may spell its target in a shorter way, and knows its templates.
    private static func fileFields(_ program: ProgramSpec) -> [ShownField] {
        var written = program
        written.variableTemplates = []
        let files = Optional(TaskSpec { $0.program = written }).files
        let lists = ["secret", "config"].map { kind in
            let own = files.filter { $0.source.kind == kind }
            let identities = own.map { file in
                var target = file.target ?? FileTarget()
                target.name = target.locations(in: kind == "secret" ? .secrets : .configs).map { "\($0)" }.joined()
                return "\(file.name) \(file.pin) \(ShownField.identity(of: [target]) ?? "")"
            }
            return ShownField("\(kind)s", own.map(\.name), identity: identities.joined())
        }
        return lists
            + files.flatMap { file in
                var reaction = file.reaction ?? Reaction()
                let verify = exchange(&reaction.verify, with: [])
                return [
                    ShownField(
                        "x-verify of \(file.name)", hidden: verify.isEmpty ? nil : "\(verify)",
                        safeguard: "the verification of \(file.name)"),
                    ShownField("x-on-change of \(file.name)", hidden: reaction == Reaction() ? [] : [reaction]),
                ]
            }
    }

    private static func text(_ number: UInt64) -> String { number == 0 ? "" : "\(number)" }
    private static func size(_ bytes: UInt64) -> String { bytes == 0 ? "" : Quantities.bytes(Int64(clamping: bytes)) }
    private static func processors(_ nano: UInt64) -> String { nano == 0 ? "" : "\(Double(nano) / 1e9)" }
}

extension PlainOption {
    fileprivate func shownField(in program: ProgramSpec) -> ShownField {
        let text =
            switch field {
            case .text(let path): program[keyPath: path]
            case .onOff(let path): "\(program[keyPath: path])"
            case .optionalOnOff(let path): "\(program[keyPath: path] ?? false)"
            case .size(let path): "\(program[keyPath: path])"
            case .number(let path, _): "\(program[keyPath: path])"
            }
        return ShownField(stackKey, isSet(in: program) ? [text] : [], or: stackList ?? stackKey)
    }
}

extension SecretSpec {
    var shownFields: [ShownField] {
        let rotation = rotation ?? RotationSpec()
        let schedule = rotation.schedule == RotationSpec.never ? "" : rotation.schedule
        return ShownField.each("labels", labels) + ShownField.each("driver_opts", driver?.options ?? StringMap()) + [
            ShownField("driver", [driver?.name ?? ""]).guarding("the driver"),
            ShownField("x-rotate", [schedule]).guarding("the schedule"),
            ShownField("x-rotate's rollout", hidden: [rotation.rollout].compactMap(\.self)),
            ShownField("x-seeds", rotation.seeds.pairs.map { "\($0.key)=\($0.value)" }),
            ShownField("x-from", rotation.members.pairs.map { "\($0.key)=\($0.value)" }),
            ShownField("template_driver", [templating?.name ?? ""]),
        ]
    }
}
