import DockerJSON
import DockerSpecs
import Meanings
import Model
import Text
import Wire

/// A task as `docker ps` and `docker inspect` show a container. The cluster does not know what the image adds, such
/// as its command, nor the engine's own paths: those members are empty.
struct TaskContainer {
    let id: String
    private let task: StoredTask
    private let status: TaskStatus
    private let spec: TaskSpec
    private let program: ProgramSpec
    private let labels: StringMap

    init(_ shown: ShownTask) {
        id = shown.containerID
        task = shown.task ?? StoredTask()
        status = task.status ?? TaskStatus()
        var spec = task.spec ?? TaskSpec()
        if spec.container == nil { spec.container = ContainerSpec() }
        spec.addDockerLabels(of: task)
        self.spec = spec
        program = spec.program ?? ProgramSpec()
        labels = (spec.container ?? ContainerSpec()).labels.apiLabels
    }

    var name: String { task.containerName }
    var hostname: String { program.hostname.isEmpty ? task.id.short : program.hostname }
    var created: Timestamp { task.meta?.created ?? .zero }
    /// A task that is starting runs already, and has yet to pass its health check.
    var isRunning: Bool { status.state == .running || status.state == .starting }
    var exitCode: Int32 { status.exitCode ?? 0 }
    private var state: String { isRunning ? "running" : task.hasEnded ? "exited" : "created" }
    private var health: String {
        guard isRunning, let test = (status.health ?? program.health)?.test.first, test != "NONE" else { return "none" }
        return status.state == .running ? "healthy" : "starting"
    }
    private var image: String { spec.container?.image ?? "" }
    private var imageID: String { ImageName(status.imageDigest).digest ?? status.imageDigest }
    private var words: [String] { program.command + program.arguments }
    private var networkMode: JSON { spec.usesHostNetwork ? "host" : "default" }

    func passes(_ filters: APIFilters) -> Bool {
        func isImage(_ wanted: String) -> Bool {
            let own = ImageName(image)
            let other = ImageName(wanted)
            return own.repository == other.repository && (own.tag == other.tag || own.reference == other.reference)
        }
        func isPort(_ wanted: String) -> Bool {
            task.ports.contains {
                $0.isHostMode && [wanted, wanted + "/tcp"].contains("\($0.published)/\($0.protocolName)")
            }
        }
        func isMount(_ wanted: String) -> Bool {
            program.mounts.contains { $0.source == wanted || $0.target == wanted }
        }
        func isNetwork(_ wanted: String) -> Bool {
            task.networks.compactMap(\.network).contains { $0.name == wanted || $0.apiID.hasPrefix(wanted) }
        }
        return filters.admit("id") { id.hasPrefix($0) } && filters.admit("name", searching: [name, "/" + name])
            && filters.admit(labels: labels) && filters.admit("status", word: state)
            && filters.admit("is-task", word: "true")
            && filters.admit("exited", word: task.hasEnded ? "\(exitCode)" : "")
            && filters.admit("ancestor", where: isImage) && filters.admit("network", where: isNetwork)
            && filters.admit("health", word: health) && filters.admit("publish", where: isPort)
            && filters.admit("volume", where: isMount)
    }

    func summary(at now: Timestamp) -> JSON {
        let age = Moments.humanDuration(max(0, Int64(clamping: now.rawValue) - Int64(clamping: status.since.rawValue)))
        let ports = task.ports.filter(\.isHostMode).map { port -> JSON in
            [
                "IP": port.hostAddress, "PrivatePort": JSON(port.target), "PublicPort": JSON(port.published),
                "Type": .string(port.protocolName),
            ]
        }
        let command = words.map { $0.contains(" ") ? "'\($0)'" : $0 }.joined(separator: " ")
        let note = ["healthy": " (healthy)", "starting": " (health: starting)"][health] ?? ""
        let phrase = isRunning ? "Up \(age)\(note)" : task.hasEnded ? "Exited (\(exitCode)) \(age) ago" : "Created"
        return [
            "Id": .string(id), "Names": ["/\(name)"], "Image": .string(image), "ImageID": .string(imageID),
            "Command": .string(command), "Created": JSON(created.seconds), "Ports": .array(ports),
            "Labels": labels.dockerJSON, "State": .string(state), "Status": .string(phrase),
            "HostConfig": ["NetworkMode": networkMode], "NetworkSettings": ["Networks": endpoints], "Mounts": mounts,
        ]
    }

    var details: JSON {
        var object: JSONObject = [
            "Id": .string(id), "Created": created.apiJSON, "Path": .string(words.first ?? ""),
            "Args": Array(words.dropFirst()).dockerJSON, "State": stateDetails, "Image": .string(imageID),
            "Name": "/\(name)", "RestartCount": 0, "Platform": "linux", "ExecIDs": nil, "HostConfig": hostConfig,
            "GraphDriver": ["Data": [:], "Name": ""], "Mounts": mounts, "Config": config,
            "NetworkSettings": networkSettings,
        ]
        object.fill(
            "ResolvConfPath HostnamePath HostsPath LogPath Driver MountLabel ProcessLabel AppArmorProfile", with: "")
        return .object(object)
    }

    private var stateDetails: JSON {
        var object: JSONObject = [
            "Status": .string(state), "Running": .bool(isRunning), "Pid": JSON(status.pid), "ExitCode": JSON(exitCode),
            "Error": .string(status.error), "StartedAt": (isRunning ? status.since : status.started).apiJSON,
            "FinishedAt": (task.hasEnded ? status.since : .zero).apiJSON,
        ]
        object.fill("Paused Restarting OOMKilled Dead", with: false)
        if health != "none" {
            object["Health"] = [
                "Status": .string(health), "FailingStreak": 0, "Log": [],
            ]
        }
        return .object(object)
    }

    private var config: JSON {
        var object: JSONObject = [
            "Hostname": .string(hostname), "Domainname": "", "Env": program.plainEnvironment.dockerJSON,
            "Cmd": program.arguments.dockerJSON, "Image": .string(image),
            "Entrypoint": program.command.isEmpty ? .null : program.command.dockerJSON, "Labels": labels.dockerJSON,
        ]
        object.addOptions(of: program, as: \.inConfig, showsUnset: true)
        object.fill("AttachStdin AttachStdout AttachStderr StdinOnce", with: false)
        object.fill("Volumes OnBuild", with: .null)
        return .object(object)
    }

    private var hostConfig: JSON {
        let limits = spec.limits ?? Resources()
        let dns = program.dns ?? DNSConfig()
        let logging = spec.logging ?? LogDriver()
        var object: JSONObject = [
            "NetworkMode": networkMode, "PortBindings": bindings,
            "RestartPolicy": ["Name": "", "MaximumRetryCount": 0],
            "LogConfig": ["Type": .string(logging.name), "Config": logging.options.dockerJSON],
            "CapAdd": program.capabilitiesAdded.dockerJSON, "CapDrop": program.capabilitiesDropped.dockerJSON,
            "GroupAdd": program.groups.dockerJSON, "ExtraHosts": program.engineHostsJSON,
            "Dns": dns.normalisedServers.dockerJSON,
            "Memory": JSON(limits.memoryBytes), "NanoCpus": JSON(limits.cpuNano), "PidsLimit": JSON(limits.pids),
            "Ulimits": .array(program.ulimits.map(\.dockerJSON)), "Isolation": "default",
        ]
        object.addOptions(of: program, as: \.inHostConfig, showsUnset: true)
        object.fill("AutoRemove Privileged PublishAllPorts OomKillDisable", with: false)
        return .object(object)
    }

    private var mounts: JSON {
        .array(
            program.mounts.map { mount in
                [
                    "Type": mount.dockerJSON["Type"] ?? "",
                    mount.type == .volume ? "Name" : "Source": .string(mount.source),
                    "Destination": .string(mount.target), "Mode": "", "RW": .bool(!mount.readOnly),
                    "Propagation": .string(mount.propagation),
                ]
            })
    }

    private var bindings: JSON {
        var object = JSONObject()
        for port in task.ports where port.isHostMode {
            let key = "\(port.target)/\(port.protocolName)"
            let binding: JSON = ["HostIp": port.hostAddress, "HostPort": "\(port.published)"]
            object[key] = .array((object[key]?.array ?? []) + [binding])
        }
        return .object(object)
    }

    private var networkSettings: JSON {
        var object: JSONObject = ["Ports": bindings, "Networks": endpoints, "HairpinMode": false]
        object.fill(
            "Bridge SandboxID SandboxKey LinkLocalIPv6Address Gateway IPAddress " + Self.unknownOfEndpoint, with: "")
        object.fill("LinkLocalIPv6PrefixLen GlobalIPv6PrefixLen IPPrefixLen", with: 0)
        object.fill("SecondaryIPAddresses SecondaryIPv6Addresses", with: .null)
        return .object(object)
    }

    private static let unknownOfEndpoint = "EndpointID IPv6Gateway GlobalIPv6Address MacAddress"

    private var endpoints: JSON {
        var object = JSONObject()
        for attached in task.networks {
            guard let network = attached.network else { continue }
            var endpoint: JSONObject = [
                "NetworkID": .string(network.apiID), "Gateway": .string(network.subnet.map { "\($0.gateway)" } ?? ""),
                "IPAddress": attached.address == 0 ? "" : "\(IPv4Address(attached.address))",
                "IPPrefixLen": JSON(network.prefix), "GlobalIPv6PrefixLen": 0,
            ]
            endpoint.fill(Self.unknownOfEndpoint, with: "")
            endpoint["IPAMConfig"] = ["IPv4Address": endpoint["IPAddress"] ?? ""]
            endpoint.fill("Links Aliases DriverOpts", with: .null)
            object[network.name] = .object(endpoint)
        }
        return .object(object)
    }
}

extension StoredTask {
    /// Docker's name for the task and its container. Swarm counts a job's slots from 0, and names the first by its node.
    var containerName: String {
        guard jobIteration > 0, slot > 0 else { return "\(name).\(id)" }
        return "\(serviceName).\(slot > 1 ? String(slot - 1) : nodeID.description).\(id)"
    }
}

extension PortConfig {
    fileprivate var hostAddress: JSON { .string(address.isEmpty ? "0.0.0.0" : address) }
}
