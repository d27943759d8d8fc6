/// Swarm's options that Conclave does not support, with the reason. A stack file's keys get the same reasons.
enum RefusedFlags {
    static let create: [String: String] = all.reduce(into: ["volume": volume, "v": volume]) { flags, flag in
        flags[flag.name] = flag.reason
        if flag.name == "publish" { flags["p"] = flag.reason }
    }

    /// The options refused by `service update`, where lists have the suffixes `-add` and `-rm`.
    static let update: [String: String] = all.reduce(
        into: ["mode": "a service keeps its mode", "name": "a service keeps its name"]
    ) { flags, flag in
        for suffix in flag.isList ? ["-add", "-rm"] : [""] { flags[flag.name + suffix] = flag.reason }
    }

    /// The options refused by `secret create` and `config create`.
    static let value: [String: String] = [
        "driver": provider, "d": provider,
        "template-driver":
            "values are delivered unchanged; only environment variables, mounts and host names may have placeholders",
    ]

    private static let provider = "there are no secret plugins; a value comes from a file or standard input"
    private static let volume = "use --mount type=volume,source=NAME,target=PATH, or type=bind for a folder of the host"
    private static let dns = "tasks use the node's DNS settings"
    private static let output = "output is kept by the node; see conclave service logs"
    private static let windows = "it applies only to Windows"

    private static let all: [(name: String, isList: Bool, reason: String)] = [
        (
            "publish", true,
            "there is no ingress network; a container can listen on its host's ports with --network host, and a host program always does"
        ),
        ("endpoint-mode", false, "services have no address of their own"),
        ("dns", true, dns), ("dns-search", true, dns), ("dns-option", true, dns),
        ("sysctl", true, "tasks use the node's kernel settings"),
        ("log-driver", false, output), ("log-opt", false, output),
        ("credential-spec", false, windows), ("isolation", false, windows),
        ("generic-resource", true, "nodes do not count devices"),
        ("max-concurrent", false, "there is no job mode; use --restart-condition none"),
        (
            "no-resolve-image", false,
            "the first node that pulls the image resolves it; name it with its digest to pin it"
        ),
    ]
}
