import Model
import Text
import Wire

extension LogDriver {
    package var dockerJSON: JSON { ["Name": .string(effectiveName), "Options": options.dockerJSON] }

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

extension DNSConfig {
    package var dockerJSON: JSON {
        ["Nameservers": servers.dockerJSON, "Search": search.dockerJSON, "Options": options.dockerJSON]
    }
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
