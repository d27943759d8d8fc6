import Meanings
import Model
import Text
import Wire

/// Reads one service of a stack file.
struct ServiceReader {
    var section: Section
    /// The secret for the key x-certificate, once the service is read.
    private(set) var certificate: StackDefinition.Item?
    /// The same for the key x-identity.
    private(set) var tokens: [StackDefinition.Item] = []
    let name: String
    let mark: Mark
    let names: StackNames
    let context: StackContext
    var report: Report { section.report }
    var origins: [String: VariableOrigin] = [:]
    /// The sources of its bind mounts that are created if no node has them.
    var creatableSources: [String] = []
    var isAlwaysPulled = false

    init(_ section: Section, name: String, mark: Mark, names: StackNames, context: StackContext) {
        self.section = section
        self.name = name
        self.mark = mark
        self.names = names
        self.context = context
    }

    mutating func readService() -> ServiceSpec {
        var spec = ServiceSpec()
        spec.name = "\(context.stack)_\(name)"
        if name.contains(".") { report.error(mark, "\(section.path): a service name can't contain '.'") }
        var task = TaskSpec()
        var program = ProgramSpec()
        let isProcess = section.boolean("x-conclave-process") ?? false
        if isProcess {
            readProcess(&program)
        } else {
            task.container = readContainer(&program)
        }
        task.networks = readNetworks(isProcess: isProcess)
        task.ports = readPorts()
        task.logging = readLogging()
        readProgram(&program)
        readFiles(&program)
        if !isProcess { program.configs = program.configs.map(\.inContainer) }
        program.mounts = readMounts()
        task.program = program
        readPolicies(&task)
        readDeploy(&spec, &task)
        readLimits(&task)
        readPlatform(&task)
        readNames(&spec, on: task.networks)
        task.dockerAPI = readDockerAPI(label: spec.labels[DockerAPILevel.label])
        spec.labels[StackLabel.namespace] = context.stack
        readVolumePolicy(&spec.labels)
        readDisposablePaths(&spec.labels)
        warnOfGatewayLabels(spec.labels)
        spec.task = task
        certificate = readCertificate(of: &spec)
        tokens = readIdentities(of: &spec)
        noteIgnoredKeys()
        reportUnsupportedKeys()
        section.reportUnknownKeys()
        return spec
    }

    private func warnOfGatewayLabels(_ labels: StringMap) {
        let known = [
            StackLabel.namespace, DockerAPILevel.label, "conclave.drain", VolumePolicy.label, DisposablePaths.label,
            Handover.label,
        ]
        for pair in labels.pairs where pair.key.hasPrefix("conclave.") && !known.contains(pair.key) {
            report.warning(
                section.mark(of: "deploy"),
                "the label \(pair.key) takes effect only through docker stack deploy; use the equivalent stack file key"
            )
        }
    }

    // MARK: The program

    private mutating func readProcess(_ program: inout ProgramSpec) {
        readCommand(&program)
        if program.command.isEmpty {
            program.command = program.arguments
            program.arguments = []
        }
        if program.command.isEmpty { report.error(mark, "\(section.path) is a host program and needs a command") }
        if section.node("image") != nil {
            report.error(section.mark(of: "image"), "\(section.path) is a host program and can't have an image")
        }
        section.reportUnsupportedKeys([
            "labels": "they apply only to containers; use deploy.labels to label the service"
        ])
    }

    private mutating func readContainer(_ program: inout ProgramSpec) -> ContainerSpec {
        var container = ContainerSpec()
        container.image = section.text("image") ?? ""
        readPullPolicy(&container)
        if let key = section.text("x-registry-login") {
            if let secret = names.secrets[key] {
                container.registry = SecretReference { $0.secretName = secret }
            } else {
                report.error(
                    section.mark(of: "x-registry-login"),
                    "\(section.name("x-registry-login")) must name a secret of this file")
            }
        }
        if container.image.isEmpty {
            report.error(
                mark, "\(section.path) needs an image, or x-conclave-process: true and a command to run on the host")
        }
        for (key, value) in section.pairs("labels") { container.labels[key] = value ?? "" }
        container.labels[StackLabel.namespace] = context.stack
        readCommand(&program)
        return container
    }

    private mutating func readCommand(_ program: inout ProgramSpec) {
        program.command = words("entrypoint")
        program.arguments = words("command")
    }

    private mutating func words(_ key: String) -> [String] {
        guard let words = section.words(key) else { return [] }
        if words.isEmpty { section.note(key, "is empty, and so is ignored, as in Swarm: the image's default applies") }
        return words
    }

    private mutating func readProgram(_ program: inout ProgramSpec) {
        let variables = readEnvironment()
        program.environment = variables.map(keepingOwnTemplates)
        program.groups = section.texts("group_add")
        program.stopGraceMilliseconds = section.milliseconds("stop_grace_period")
        program.capabilitiesAdded = section.texts("cap_add").map { $0.uppercased() }
        program.capabilitiesDropped = section.texts("cap_drop").map { $0.uppercased() }
        program.ulimits = readUlimits()
        program.hosts = readHosts()
        program.dns = readDNS()
        program.health = readHealth()
        readRuntimeOptions(&program)
    }

    private func keepingOwnTemplates(in variable: String) -> String {
        guard context.escapesOwnTemplates, let escaped = OwnTemplate.escaped(variable) else { return variable }
        report.warning(origins[variable.variableName]?.mark ?? mark, OwnTemplate.note(for: variable.variableName))
        return escaped
    }

    private mutating func readUlimits() -> [Ulimit] {
        guard let node = section.node("ulimits") else { return [] }
        guard case .mapping(let mapping) = node.content else {
            report.error(node.mark, "\(section.name("ulimits")) must be a mapping")
            return []
        }
        return mapping.pairs.compactMap { pair in
            let path = section.name("ulimits.\(pair.key.printable)")
            var ulimit = Ulimit()
            ulimit.name = pair.key.lowercased()
            if case .scalar(let scalar) = pair.value.content, let value = Int64(scalar.text) {
                ulimit.soft = value
                ulimit.hard = value
                return ulimit
            }
            guard case .mapping(let mapping) = pair.value.content else {
                report.error(pair.value.mark, "\(path) must be a number, or soft and hard")
                return nil
            }
            var inner = Section(mapping, path: path, mark: pair.value.mark, report: report)
            let soft = inner.text("soft").flatMap { Int64($0) }
            let hard = inner.text("hard").flatMap { Int64($0) }
            inner.reportUnknownKeys()
            guard let soft, let hard else {
                report.error(pair.value.mark, "\(path) needs the numbers soft and hard")
                return nil
            }
            ulimit.soft = soft
            ulimit.hard = hard
            return ulimit
        }
    }

    private mutating func readHealth() -> HealthCheck? {
        guard var inner = section.section("healthcheck") else { return nil }
        var health = HealthCheck()
        if let node = inner.node("test") {
            if case .scalar(let scalar) = node.content {
                health.test = ["CMD-SHELL", scalar.text]
            } else {
                health.test = inner.texts("test")
                if let first = health.test.first, !["NONE", "CMD", "CMD-SHELL"].contains(first) {
                    report.error(node.mark, "\(inner.name("test")) must begin with NONE, CMD or CMD-SHELL")
                }
            }
        }
        if inner.boolean("disable") == true { health.test = ["NONE"] }
        health.intervalMilliseconds = inner.milliseconds("interval") ?? 0
        health.timeoutMilliseconds = inner.milliseconds("timeout") ?? 0
        health.retries = UInt32(clamping: inner.number("retries") ?? 0)
        health.startPeriodMilliseconds = inner.milliseconds("start_period") ?? 0
        health.startIntervalMilliseconds = inner.milliseconds("start_interval") ?? 0
        inner.reportUnknownKeys()
        return health
    }

    private mutating func readDockerAPI(label: String?) -> DockerAPILevel {
        let key = "x-conclave-docker-api"
        let level = section.choice(
            key, ["default": DockerAPILevel.unspecified, "discover": .discover, "engine": .engine])
        if let level, let label, level.word != label {
            report.error(section.mark(of: key), "\(section.name(key)) contradicts the label \(DockerAPILevel.label)")
        }
        // Other keys with `x-` are ignored, and ignoring these would leave the task with the engine.
        var nested = false
        if case .mapping(let inner)? = section.node("x-conclave")?.content { nested = inner["docker-api"] != nil }
        if nested || section.node("x-conclave.docker-api") != nil {
            report.error(
                section.mark(of: nested ? "x-conclave" : "x-conclave.docker-api"),
                "\(section.path): write \(key) as one key of the service")
        }
        return level ?? label.flatMap(DockerAPILevel.init(word:)) ?? .unspecified
    }

    private mutating func readVolumePolicy(_ labels: inout StringMap) {
        let key = "x-conclave-volume-policy"
        guard let policy = section.choice(key, ["wait": VolumePolicy.wait, "move": .move]) else { return }
        if let label = labels[VolumePolicy.label], label != policy.rawValue {
            report.error(section.mark(of: key), "\(section.name(key)) contradicts the label \(VolumePolicy.label)")
        }
        labels[VolumePolicy.label] = policy.rawValue
    }

    private mutating func readDisposablePaths(_ labels: inout StringMap) {
        let key = "x-conclave-disposable"
        let paths = section.texts(key)
        guard !paths.isEmpty else { return }
        if let wrong = paths.first(where: { !DisposablePaths.isValid($0) }) {
            report.error(
                section.mark(of: key),
                "\(section.name(key)): \(wrong.printable) must be an absolute path in the container, without commas or quotes"
            )
        }
        DisposablePaths.change(&labels, adding: paths)
    }

    /// Reads the task policies for which compose files have no key.
    private mutating func readPolicies(_ task: inout TaskSpec) {
        task.onPartition =
            section.choice("x-conclave-on-partition", ["keep": OnPartition.keep, "stop": .stop]) ?? .unspecified
        task.memory =
            section.choice("x-conclave-secret-memory", ["required": MemoryDemand.required, "preferred": .preferred])
            ?? .unspecified
    }
}
