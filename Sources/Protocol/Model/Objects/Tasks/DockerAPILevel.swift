import Wire

/// How much of Docker's API a task may use.
@frozen
public struct DockerAPILevel: WireEnum {
    public var rawValue: Int32
    @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }
    /// With a mount of the engine's socket: that engine, and Swarm's reading endpoints.
    @inlinable public static var unspecified: DockerAPILevel { DockerAPILevel(rawValue: 0) }
    /// Swarm's reading endpoints, and no engine.
    public static let discover = DockerAPILevel(rawValue: 1)
    /// The mounted socket itself, without a gateway.
    public static let engine = DockerAPILevel(rawValue: 2)
    public static let names: [(Int32, String)] = [
        (0, "DOCKER_API_LEVEL_UNSPECIFIED"),
        (1, "DOCKER_API_LEVEL_DISCOVER"),
        (2, "DOCKER_API_LEVEL_ENGINE"),
    ]
}

extension Mount {
    /// Whether this binds the engine's socket, however its path is spelled: `//var/run/docker.sock` is common.
    package var isEngineSocket: Bool {
        guard type == .bind else { return false }
        var parts: [Substring] = []
        for part in source.split(separator: "/") where part != "." {
            if part == ".." { _ = parts.popLast() } else { parts.append(part) }
        }
        return parts == ["var", "run", "docker.sock"] || parts == ["run", "docker.sock"]
    }
}

extension TaskSpec {
    package var engineSocketMounts: [Mount] { program?.mounts.filter(\.isEngineSocket) ?? [] }

    /// Whether the task has a gateway of its own, and so may discover the cluster.
    package var usesGateway: Bool { dockerAPI == .discover || dockerAPI == .unspecified && !engineSocketMounts.isEmpty }

    /// Whether the image is known to use Docker's API only to find services.
    package var hasProxyImage: Bool {
        let name = ImageName(container?.image ?? "").repository.split(separator: "/").last ?? ""
        return ["traefik", "caddy", "prometheus", "socket-proxy"].contains { name.contains($0) }
    }
}
