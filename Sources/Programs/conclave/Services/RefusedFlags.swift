/// Swarm's options that Conclave does not support, with the reason. A stack file's keys get the same reasons.
enum RefusedFlags {
    static let create: [String: String] = all.reduce(into: ["volume": volume, "v": volume]) { flags, flag in
        flags[flag.name] = flag.reason
    }

    /// The options refused by `service update`, where lists have the suffixes `-add` and `-rm`.
    static let update: [String: String] = all.reduce(
        into: ["mode": "a service's mode can't be changed", "name": "a service's name can't be changed"]
    ) { flags, flag in
        for suffix in flag.isList ? ["-add", "-rm"] : [""] { flags[flag.name + suffix] = flag.reason }
    }

    /// The options refused by `config create`.
    static let value: [String: String] = [
        "driver": provider, "d": provider,
    ]

    static let networkCreate: [String: String] = [
        "aux-address": ipam, "ip-range": ipam, "ipam-driver": ipam, "ipam-opt": ipam,
        "gateway": "a network's gateway is the first address of its subnet", "config-from": template,
        "config-only": template, "ingress": "the cluster creates conclave_ingress by itself when a port needs it",
        "ipv4": "every network has IPv4 addresses",
        "ipv6": "networks have only IPv4 addresses; published ports answer on IPv6 too",
    ]

    static let networkInspect = ["verbose": verbose, "v": verbose]

    private static let provider = "only a secret can have a driver"
    private static let volume = "use --mount type=volume,source=NAME,target=PATH, or type=bind for a folder of the host"
    private static let ipam = "the cluster gives out a network's addresses; --subnet chooses their range"
    private static let template = "give each network its own options"
    private static let verbose = "conclave task inspect shows a task's addresses"
    private static let windows = "it applies only to Windows"

    private static let all: [(name: String, isList: Bool, reason: String)] = [
        ("credential-spec", false, windows), ("isolation", false, windows),
        ("generic-resource", true, "nodes do not count devices"),
        (
            "no-resolve-image", false,
            "the first node that pulls the image resolves it; name it with its digest to pin it"
        ),
    ]
}
