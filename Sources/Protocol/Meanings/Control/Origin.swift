import Bytes
import Model

/// The origin of a request, as the kernel or a handshake has established it. Only the host's gateway may name another
/// user.
package enum Origin: Equatable, Sendable {
    /// A user of the control socket.
    case client(uid: UInt32, gid: UInt32)
    /// A user of the monitor socket.
    case monitor(uid: UInt32, gid: UInt32)
    /// A user of the volume plugin's socket.
    case plugin(uid: UInt32, gid: UInt32)
    /// A user of the discovery socket: a task's gateway.
    case discovery
    /// A user who has opened a connection with a key, or a task that has a user's role.
    case user(Actor)
    /// A connection with a key that no user has.
    case stranger(key: Bytes, host: String)
    /// A connection to a socket for which the kernel gave no credentials.
    case unidentified
    /// This daemon itself, which records a backup or an unlock, or leaves its cluster.
    case daemon
    case manager(NodeID)
    case worker(NodeID)

    /// The one decision on who may ask for what: requests, exec, logs and usage, on all sockets and on links.
    ///
    /// Every user of the control socket is an administrator, and a manager speaks for the actor that it names. What a
    /// user may do depends on the store, so `Rights` decides that, where the request is served.
    ///
    /// - Throws: `denied`.
    package func authorize(_ permission: Permission) throws(Failure) {
        switch self {
        case .client, .daemon, .manager: return
        case .user:
            guard permission.object == .daemon else { return }
            throw Failure(
                .denied, "that can be done only at the node itself", try: "the same command as root on that host")
        case .stranger:
            if permission.action != .logIn { throw .keyUnknown }
        case .monitor:
            if permission.action == .view { return }
            throw Failure(.denied, "the monitor socket only shows the cluster's state", try: "the control socket")
        case .plugin:
            if permission.action == .claim { return }
            throw Failure(.denied, "the plugin's socket only hands out granted folders", try: "the control socket")
        case .discovery:
            if permission.action == .discover { return }
            throw Failure(
                .denied, "the discovery socket only shows whole lists and events to a task", try: "the control socket")
        case .worker:
            // A leaving manager that has lost its vote is a worker according to its row, and still asks to leave.
            if permission == Permission(.leave, .daemon) || permission.action == .discover { return }
            throw Failure(.denied, "only a manager may make that request")
        case .unidentified:
            throw Failure(
                .denied, "the daemon can't tell who is asking", why: "the connection has no peer credentials",
                try: "connect to the daemon's unix socket again")
        }
    }

    /// The origin of a request that names its `caller`, which counts only from root or `gateway` on the control socket.
    package func speaking(for caller: Actor?, gateway: UInt32?) -> Origin {
        guard let caller, case .client(let uid, _) = self, uid == 0 || uid == gateway else { return self }
        return .client(uid: caller.uid, gid: caller.gid)
    }

    /// The node that asks over its link; `nil`: the request was made at this daemon.
    package var node: NodeID? {
        switch self {
        case .manager(let node), .worker(let node): node
        case .client, .monitor, .plugin, .discovery, .user, .stranger, .unidentified, .daemon: nil
        }
    }

    /// `nil`: the request does not come from a user.
    package var user: Actor? { if case .user(let actor) = self { actor } else { nil } }
}
