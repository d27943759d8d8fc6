import Model
import Seams
import Text
import Wire

/// The container that the engine is asked to create for a task. Pure: the same launch gives the same container.
struct ContainerPlan {
    let launch: TaskLaunch
    let limits: EngineLimits
    /// Identifies this daemon among the daemons that share the engine.
    let node: String
    var isForPodman = false

    enum Label {
        static let task = "conclave.task"
        static let node = "conclave.node"
        static let name = "conclave.name"
        static let network = "conclave.network"
    }

    var program: ProgramSpec { launch.spec.program ?? ProgramSpec() }
    var container: ContainerSpec { launch.spec.container ?? ContainerSpec() }
    var image: ImageName { ImageName(container.image) }
    /// The container's name, as the engine's own command line shows it.
    var name: String { "\(launch.name).\(launch.task)" }

    /// Networks that are not built in, in the order in which they are joined.
    var networks: [NetworkAttachment] { launch.spec.networks.filter { !Self.isBuiltIn($0.network) } }

    private static func isBuiltIn(_ network: String) -> Bool { ["none", "host", "bridge"].contains(network) }

    /// The first network, which is joined when the container is created; the others are joined before it starts.
    var mode: String { launch.spec.networks.first?.network ?? "bridge" }

    // MARK: - The container

    /// The body of `containers/create`.
    func body() -> JSON {
        var body: JSONObject = [
            "Image": JSON(container.image.isEmpty ? "" : image.reference), "Env": Self.strings(program.environment),
            "Labels": labels, "Tty": JSON(program.terminal), "OpenStdin": JSON(program.openInput),
            // The agent runs health checks itself, in the same way for all runners.
            "Healthcheck": ["Test": ["NONE"]], "HostConfig": .object(hostConfig()),
        ]
        if !program.command.isEmpty { body["Entrypoint"] = Self.strings(program.command) }
        if !program.arguments.isEmpty { body["Cmd"] = Self.strings(program.arguments) }
        if !program.user.isEmpty { body["User"] = JSON(program.user) }
        if !program.directory.isEmpty { body["WorkingDir"] = JSON(program.directory) }
        if mode != "host" { body["Hostname"] = JSON(launch.hostname) }
        if !program.stopSignal.isEmpty { body["StopSignal"] = JSON(program.stopSignal) }
        if let first = networks.first, first.network == mode {
            body["NetworkingConfig"] = ["EndpointsConfig": .object([mode: Self.endpoint(first)])]
        }
        return .object(body)
    }

    static func endpoint(_ network: NetworkAttachment) -> JSON { ["Aliases": strings(network.aliases)] }

    private var labels: JSON {
        var labels = JSONObject()
        for (name, value) in container.labels { labels[name] = JSON(value) }
        labels[Label.task] = JSON("\(launch.task)")
        labels[Label.node] = JSON(node)
        labels[Label.name] = JSON(launch.name)
        return .object(labels)
    }

    private func hostConfig() -> JSONObject {
        var host: JSONObject = [
            "NetworkMode": JSON(mode), "Mounts": .array(mounts), "RestartPolicy": ["Name": "no"],
            "Ulimits": .array(limits.ulimits(of: program.ulimits).map { Self.ulimit($0) }),
            "ReadonlyRootfs": JSON(program.readOnly),
            "LogConfig": Self.log,
        ]
        if isForPodman { host["Binds"] = Self.strings(program.mounts.compactMap(PodmanMounts.bind)) }
        if let memory = launch.limits.memoryBytes {
            host["Memory"] = JSON(memory)
            if launch.limits.forbidsSwap { host["MemorySwap"] = JSON(memory) }
        }
        if let processors = launch.limits.nanoCPUs { host["NanoCpus"] = JSON(processors) }
        if let processes = launch.limits.processes { host["PidsLimit"] = JSON(processes) }
        if let usesInit = program.usesInit { host["Init"] = JSON(usesInit) }
        if !program.groups.isEmpty { host["GroupAdd"] = Self.strings(program.groups) }
        if !program.capabilitiesAdded.isEmpty { host["CapAdd"] = Self.strings(program.capabilitiesAdded) }
        if !program.capabilitiesDropped.isEmpty { host["CapDrop"] = Self.strings(program.capabilitiesDropped) }
        if !program.hosts.isEmpty { host["ExtraHosts"] = .array(program.hosts.compactMap { Self.extraHost($0) }) }
        return host
    }

    /// Two log files, so that a rotation loses only half of the output. Podman keeps one file and truncates it.
    private static let log: JSON = [
        "Type": "json-file", "Config": ["max-size": JSON("\(LogFile.usualBytes)"), "max-file": "2"],
    ]

    private static func ulimit(_ limit: Ulimit) -> JSON {
        ["Name": JSON(limit.name), "Soft": JSON(limit.soft), "Hard": JSON(limit.hard)]
    }

    /// Converts `address name` to the engines' form, `name:address`.
    private static func extraHost(_ line: String) -> JSON? {
        let words = line.split(separator: " ")
        return words.count == 2 ? "\(words[1]):\(words[0])" : nil
    }

    // MARK: - Mounts

    /// The service's mounts and the task's own files. Engines mount shorter targets first, whatever the order here.
    private var mounts: [JSON] {
        program.mounts.filter { !isForPodman || PodmanMounts.bind($0) == nil }.map { Self.mount($0) }
            + ContainerLayout(launch).binds.map {
                ["Type": "bind", "Source": JSON($0.source), "Target": JSON($0.target), "ReadOnly": true]
            }
    }

    private static func mount(_ mount: Mount) -> JSON {
        var made: JSONObject = ["Target": JSON(mount.target), "ReadOnly": JSON(mount.readOnly)]
        switch mount.type {
        case .tmpfs:
            made["Type"] = "tmpfs"
            made["TmpfsOptions"] = [
                "SizeBytes": JSON(mount.sizeBytes), "Mode": JSON(mount.mode == 0 ? 0o1777 : mount.mode),
            ]
        case .volume:
            made["Type"] = "volume"
            made["Source"] = JSON(mount.source)
            var options: JSONObject = ["NoCopy": JSON(mount.noCopy), "Labels": JSON(mount.volumeLabels)]
            if mount.hasDriver {
                options["DriverConfig"] = ["Name": JSON(mount.driver), "Options": JSON(mount.volumeOptions)]
            }
            made["VolumeOptions"] = .object(options)
        default:
            made["Type"] = "bind"
            made["Source"] = JSON(mount.source)
            if !mount.propagation.isEmpty { made["BindOptions"] = ["Propagation": JSON(mount.propagation)] }
        }
        return .object(made)
    }

    private static func strings(_ texts: [String]) -> JSON { .array(texts.map { JSON($0) }) }
}

extension Mount {
    /// Whether a volume's driver is named, or has options.
    var hasDriver: Bool { !volumeDriver.isEmpty || !volumeOptions.pairs.isEmpty }
    var driver: String { volumeDriver.isEmpty ? "local" : volumeDriver }
}

extension JSON {
    init(_ map: StringMap) {
        var object = JSONObject()
        for (name, value) in map { object[name] = JSON(value) }
        self = .object(object)
    }
}
