import Bytes
import Containers
import DockerJSON
import Meanings
import Model
import Platform
import Supervision
import Text
import Wire

/// The container that the engine is asked to create for a task. Pure: the same launch gives the same container.
struct ContainerPlan {
    let launch: TaskLaunch
    let limits: EngineLimits
    /// Identifies this daemon among the daemons that share the engine.
    let node: String
    var isForPodman = false
    var version = APIVersion(1, 41)
    /// The host's processors, in billionths.
    var nanoCPUs = UInt64.max
    /// Whether the engine's owner has chosen a log driver, or a bound for its files.
    var hasChosenLogs = false

    var program: ProgramSpec { launch.spec.program ?? ProgramSpec() }
    var container: ContainerSpec { launch.spec.container ?? ContainerSpec() }
    var image: ImageName { ImageName(container.image) }
    /// The container's name, as the engine's own command line shows it.
    var name: String { "\(launch.name).\(launch.task)" }

    var needs: ContainerNeeds {
        var needs = ContainerNeeds(name: name, image: image)
        needs.resolvesTag = container.lookup > 0
        needs.neverPulls = container.neverPulls
        needs.earlierImage = launch.earlierImage
        needs.inheritsVolumes = launch.keeping != nil
        needs.processor = launch.mayPassOn ? .own : nil
        needs.isForPodman = isForPodman
        needs.networks = networks
        needs.firstNetwork = mode
        needs.recipes = recipes
        needs.addresses = addresses
        needs.mounts = isForPodman ? program.mounts : nil
        needs.guardsBinds = launch.bindGuard != nil
        needs.body = body()
        needs.starter = ContainerLayout(launch).starter?.words() ?? []
        return needs
    }

    /// The reason why the engine can't be asked for the image. Credentials with bytes that could end their header are
    /// refused, and not quoted.
    func refusal(credentials: SecretBox?) -> String? {
        let isPlain = unsafe credentials?.borrow { bytes in unsafe bytes.allSatisfy { (0x21...0x7e).contains($0) } }
        guard isPlain ?? true else {
            return "the registry credentials are invalid: X-Registry-Auth must be one line of base64"
        }
        let labels = program.mounts.flatMap { $0.volumeLabels.pairs.map(\.key) }
        if let label = labels.first(where: { $0.hasPrefix(KeptVolume.labelPrefix) }) {
            return "the volume label \(label.printable) is reserved for the volumes that the node keeps"
        }
        return container.image.isEmpty ? "no image is specified" : runtimeRefusal
    }

    // MARK: - The container

    /// The body of `containers/create`.
    func body() -> JSON {
        var body: JSONObject = [
            "Image": JSON(container.image.isEmpty ? "" : image.reference), "Env": program.plainEnvironment.dockerJSON,
            "Labels": labels,
            // The agent runs health checks itself, in the same way for all runners.
            "Healthcheck": ["Test": ["NONE"]], "HostConfig": .object(hostConfig()),
        ]
        if !program.command.isEmpty { body["Entrypoint"] = program.command.dockerJSON }
        if !program.arguments.isEmpty { body["Cmd"] = program.arguments.dockerJSON }
        if mode != "host" { body["Hostname"] = JSON(launch.hostname) }
        body.addOptions(of: program, as: \.inConfig, showsUnset: false)
        if launch.spec.isAttached {
            body["AttachStdout"] = true
            body["AttachStderr"] = true
            body["AttachStdin"] = JSON(program.openInput)
            body["StdinOnce"] = JSON(program.openInput)
        }
        if let first = networks.first, first.network == mode {
            body["NetworkingConfig"] = [
                "EndpointsConfig": .object([mode: first.engineEndpoint(address: addresses[mode])])
            ]
        }
        return .object(body)
    }

    private var labels: JSON {
        var labels = JSONObject()
        for (name, value) in container.labels { labels.append(name, JSON(value)) }
        labels[EngineLabel.task] = JSON("\(launch.task)")
        labels[EngineLabel.node] = JSON(node)
        labels[EngineLabel.name] = JSON(launch.name)
        return .object(labels)
    }

    private func hostConfig() -> JSONObject {
        var host: JSONObject = [
            "NetworkMode": JSON(mode), "Mounts": .array(mounts), "RestartPolicy": ["Name": "no"],
            "Ulimits": .array(limits.ulimits(of: program.ulimits).map(\.dockerJSON)),
        ]
        if isForPodman { host["Binds"] = program.mounts.compactMap(PodmanMounts.bind).dockerJSON }
        // Docker refuses less than 6 MiB or a hundredth of a processor, and more processors than the host has.
        if let memory = launch.limits.memoryBytes.map({ max($0, 6 << 20) }) {
            host["Memory"] = JSON(memory)
            if launch.limits.forbidsSwap { host["MemorySwap"] = JSON(memory) }
        }
        if let processors = launch.limits.nanoCPUs {
            host["NanoCpus"] = JSON(min(max(processors, 10_000_000), nanoCPUs))
        }
        // Podman has a limit of 2048 unless it is told otherwise.
        if isForPodman { host["PidsLimit"] = -1 }
        if let processes = launch.limits.processes { host["PidsLimit"] = JSON(processes) }
        host.addOptions(of: program, as: \.inHostConfig, showsUnset: false)
        if !program.groups.isEmpty { host["GroupAdd"] = program.groups.dockerJSON }
        if !program.capabilitiesAdded.isEmpty { host["CapAdd"] = program.capabilitiesAdded.dockerJSON }
        if !program.capabilitiesDropped.isEmpty { host["CapDrop"] = program.capabilitiesDropped.dockerJSON }
        if !program.hosts.isEmpty { host["ExtraHosts"] = extraHosts }
        addResolver(to: &host)
        addRuntimeOptions(to: &host)
        return host
    }

    // MARK: - Mounts

    /// The service's mounts and the task's own files. Engines mount shorter targets first, whatever the order here.
    private var mounts: [JSON] {
        func bind(_ source: String, _ target: String, isReadOnly: Bool) -> JSON {
            ["Type": "bind", "Source": JSON(source), "Target": JSON(target), "ReadOnly": JSON(isReadOnly)]
        }
        // The entry points of VPN clients write their own name servers.
        let resolver = hasOwnResolver ? [bind(resolverPath, TaskResolver.path, isReadOnly: program.readOnly)] : []
        return program.mounts.filter { !isForPodman || PodmanMounts.bind($0) == nil }.map(\.engineJSON)
            + ContainerLayout(launch).binds.map { bind($0.source, $0.target, isReadOnly: true) } + resolver
    }
}
