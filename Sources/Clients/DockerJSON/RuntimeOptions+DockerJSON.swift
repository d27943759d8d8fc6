import Meanings
import Model
import Text
import Wire

extension LogDriver {
    package var effectiveName: String { name.isEmpty ? "json-file" : name }

    /// Why the engine has no output for `service logs`; `nil`: it has. Docker keeps a copy of what it sends elsewhere.
    package var lackOfOutput: String? {
        if name == "none" { return "its log driver is none, so its output is not kept" }
        guard !["json-file", "local", "journald"].contains(effectiveName),
            ["1", "t", "true"].contains(options["cache-disabled"]?.lowercased())
        else { return nil }
        return "its output goes to the log driver \(name.printable) alone, because of the option cache-disabled"
    }
}

extension ProgramSpec {
    /// `hosts` as an engine's `ExtraHosts`: each `address name` becomes `name:address`, and other lines are left out.
    package var engineHostsJSON: JSON {
        .array(
            hosts.flatMap { line -> [JSON] in
                let words = line.split(separator: " ")
                return words.dropFirst().map { .string("\($0):\(IPv4Address.normalised(words[0]))") }
            })
    }
}

extension NetworkAttachment {
    /// The settings with which an engine connects a container to this network.
    package var engineEndpointJSON: JSON {
        links.isEmpty ? ["Aliases": aliases.dockerJSON] : ["Aliases": aliases.dockerJSON, "Links": links.dockerJSON]
    }
}

extension Ulimit {
    /// The same in a service's spec and in a container's `HostConfig`.
    package var dockerJSON: JSON { ["Name": .string(name), "Soft": JSON(soft), "Hard": JSON(hard)] }
}

extension Device {
    /// The same in a service's spec and in a container's `HostConfig`.
    package var dockerJSON: JSON {
        [
            "PathOnHost": .string(source), "PathInContainer": .string(effectiveTarget),
            "CgroupPermissions": .string(permissions.isEmpty ? "rwm" : permissions),
        ]
    }

    package var effectiveTarget: String { target.isEmpty ? source : target }
}
