import Model
import Wire

/// The socket that a node mounts where a task expects Docker's socket.
package enum SocketChoice: Equatable, Sendable {
    /// A gateway without an engine. The task does not start without it.
    case cluster
    /// A gateway before the engine at this path; `GatewayLifecycle` may fall back to the engine's own socket.
    case clusterAndEngine(String)
    /// The engine's own socket.
    case engine(String)
    case refused(String)

    /// The node's side of the choice.
    package struct Surroundings: Sendable {
        /// The socket of the node's engine; `nil`: none was found.
        package var engine: String?
        /// `false`: the operator has turned containers off, so no engine will come.
        package var expectsEngine = true
        /// The other paths at which an engine may listen, now or later.
        package var usualSockets: [String] = []
        package init() {}
    }

    /// - Parameters:
    ///   - resolve: gives a path without links; the path need not exist.
    ///   - isSocket: whether a socket is at a resolved path.
    package init(_ spec: TaskSpec, _ node: Surroundings, resolve: (String) -> String, isSocket: (String) -> Bool) {
        let own = node.engine.map { [$0] } ?? []
        if spec.dockerAPI == .discover {
            let reason = Self.exposure(of: (own + node.usualSockets).map(resolve), by: spec, resolve)
            self = reason.map(Self.refused) ?? .cluster
        } else if let path = (spec.engineSocketMounts.map(\.source) + own).first(where: { isSocket(resolve($0)) }) {
            self = spec.usesGateway ? .clusterAndEngine(path) : .engine(path)
        } else if spec.usesGateway, !node.expectsEngine {
            self = .cluster
        } else {
            self = .refused(
                "the service mounts the engine's socket, and this node has none; start Docker or Podman, "
                    + "or use --docker-api discover if the service only reads the swarm")
        }
    }

    /// The reason why another mount would give the task one of `sockets`; `nil`: none would.
    private static func exposure(of sockets: [String], by spec: TaskSpec, _ resolve: (String) -> String) -> String? {
        for mount in spec.program?.mounts ?? [] where !mount.isEngineSocket {
            // A local volume with a folder as its device is a bind mount too.
            let source = mount.type == .bind ? mount.source : mount.volumeOptions["device"] ?? ""
            guard source.hasPrefix("/") else { continue }
            let parts = resolve(source).split(separator: "/")
            guard let socket = sockets.first(where: { $0.split(separator: "/").starts(with: parts) }) else { continue }
            return "the mount of \(source) would expose the engine's socket \(socket), which --docker-api discover "
                + "rules out; remove the mount, or narrow it"
        }
        return nil
    }
}
