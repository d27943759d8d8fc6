import Meanings
import Model
import Text

/// The facts about a gateway's own host and program.
package struct HostInfo: Sendable {
    package var version = ""
    package var kernel = ""
    /// As `uname -m` has it.
    package var machine = ""
    package var processors = 0
    package var memoryBytes = 0

    /// The release of Docker that has the announced API. Clients choose features by it.
    private static let dockerVersion = "27.5.1"

    package init() {}

    private var serverVersion: String { "\(Self.dockerVersion)+conclave.\(version)" }

    /// The headers of every answer.
    package var headers: [(String, String)] {
        [
            ("Api-Version", "\(APIRequest.version)"), ("Docker-Experimental", "false"), ("Ostype", "linux"),
            ("Server", "Docker/\(serverVersion) (linux)"),
        ]
    }

    var versionJSON: JSON {
        var object: JSONObject = [
            "ApiVersion": "\(APIRequest.version)", "MinAPIVersion": "\(APIRequest.oldestVersion)", "Os": "linux",
            "Arch": .string(Processor(named: machine)?.rawValue ?? machine),
            "KernelVersion": .string(kernel), "GitCommit": "", "GoVersion": "", "BuildTime": "1970-01-01T00:00:00Z",
        ]
        var details = object
        details["Experimental"] = "false"
        object["Components"] = [["Name": "Engine", "Version": .string(serverVersion), "Details": .object(details)]]
        object["Platform"] = ["Name": "Conclave \(version)"]
        object["Version"] = .string(serverVersion)
        return .object(object)
    }

    /// The host's part of `docker info`. Clients expect the members that describe an engine, so they are there, empty.
    var infoMembers: JSONObject {
        var object: JSONObject = [
            "ServerVersion": .string(serverVersion), "KernelVersion": .string(kernel), "OSType": "linux",
            "OperatingSystem": "Linux", "Architecture": .string(machine), "NCPU": JSON(processors),
            "MemTotal": JSON(memoryBytes), "IndexServerAddress": "https://index.docker.io/v1/",
            "Plugins": [
                "Volume": [], "Network": ["bridge", "host", "null", "overlay"], "Authorization": nil, "Log": [],
            ],
            "RegistryConfig": [
                "InsecureRegistryCIDRs": [], "IndexConfigs": [:], "Mirrors": [],
                "AllowNondistributableArtifactsCIDRs": [], "AllowNondistributableArtifactsHostnames": [],
            ], "Runtimes": [:],
        ]
        object.fill("Containers ContainersRunning ContainersPaused ContainersStopped Images", with: 0)
        object.fill("NFd NGoroutines NEventsListener", with: 0)
        object.fill("Driver LoggingDriver CgroupDriver CgroupVersion OSVersion DockerRootDir DefaultRuntime", with: "")
        object.fill("HttpProxy HttpsProxy NoProxy Isolation InitBinary", with: "")
        object.fill("DriverStatus Labels SecurityOptions GenericResources", with: [])
        object.fill("ContainerdCommit RuncCommit InitCommit", with: ["ID": "", "Expected": ""])
        object.fill("Debug ExperimentalBuild LiveRestoreEnabled KernelMemory KernelMemoryTCP", with: false)
        // Older clients warn of each of these that is false.
        object.fill("MemoryLimit SwapLimit CpuCfsPeriod CpuCfsQuota CPUShares CPUSet PidsLimit", with: true)
        object.fill("OomKillDisable IPv4Forwarding BridgeNfIptables BridgeNfIp6tables", with: true)
        return object
    }
}

extension JSONObject {
    /// Adds members of one value; `keys` are separated by spaces.
    mutating func fill(_ keys: String, with value: JSON) {
        for key in keys.split(separator: " ") { append(String(key), value) }
    }
}
