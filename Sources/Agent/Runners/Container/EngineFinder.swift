import Bytes
import Glibc
import Model
import Platform

/// Finds the engine and monitors it: the node reports whether the engine is available.
///
///     looking ──answers──▶ found ⟲ answers
///        ⟲ silent            └──silent──▶ looking
///
/// Once an engine is found, only that engine is polled: it may come back at any moment.
final class EngineFinder {
    private let addresses: [SocketAddress]
    private let sockets: any Sockets
    private let time: any Time
    private(set) var engine: Engine?
    private(set) var limits = EngineLimits.of(0)
    /// The reason why no engine is usable; `nil`: an engine is usable.
    private(set) var reason: String?
    private var changed: () -> Void = {}
    private var isKnown: Bool
    private var waiting: [() -> Void] = []

    /// The interval between polls.
    private static let pause = Duration.seconds(5)

    init(_ addresses: [SocketAddress], sockets: any Sockets, time: any Time) {
        self.addresses = addresses
        self.sockets = sockets
        self.time = time
        isKnown = addresses.isEmpty
        reason =
            addresses.isEmpty
            ? "containers are turned off on this node (--engine none)" : "still looking for a container engine"
    }

    func startPolling(_ changed: @escaping () -> Void) {
        self.changed = changed
        if !addresses.isEmpty { probeSockets(at: addresses[...], "") }
    }

    func whenKnown(_ body: @escaping () -> Void) {
        if isKnown { time.atEndOfTurn(body) } else { waiting.append(body) }
    }

    /// Tries the sockets in order.
    private func probeSockets(at rest: ArraySlice<SocketAddress>, _ reasons: String) {
        guard let socket = rest.first else { return recordProbeResult(nil, "no container engine answers: \(reasons)") }
        Engine.find(at: socket, sockets: sockets, time: time) { [weak self] result in
            guard let self else { return }
            switch result {
            case .success(let found): inspectEngineProcess(found, at: socket)
            case .failure(let error):
                probeSockets(
                    at: rest.dropFirst(), reasons.isEmpty ? "\(socket): \(error)" : "\(reasons); \(socket): \(error)")
            }
        }
    }

    /// Identifies the engine's process from the peer credentials of a connection to its socket.
    private func inspectEngineProcess(_ found: Engine, at socket: SocketAddress) {
        sockets.connect(socket, timeout: Self.pause) { [weak self] result in
            guard let self else { return }
            guard case .success(let connection) = result else {
                return recordProbeResult(nil, "no container engine answers")
            }
            let pid = connection.credentials?.pid ?? 0
            connection.abort()
            limits = EngineLimits.of(pid)
            recordProbeResult(found, Self.isInOtherMountNamespace(pid) ? Self.apart : nil)
        }
    }

    private static let apart =
        "the container engine runs in a separate mount namespace and can't see the files "
        + "of this daemon's tasks; start both in the host's namespace (no PrivateMounts= or similar)"

    /// Whether process `pid` is in a different mount namespace. Unknown counts as no: the check of the running
    /// container will catch it.
    static func isInOtherMountNamespace(_ pid: Int32) -> Bool {
        guard pid > 0, let theirs = try? Folder("/proc/\(pid)/ns"), let ours = try? Folder("/proc/self/ns"),
            let their = theirs.target(of: "mnt")
        else { return false }
        return their != ours.target(of: "mnt")
    }

    private func recordProbeResult(_ found: Engine?, _ reason: String?) {
        let wasReason = self.reason
        if let found { engine = found }
        self.reason = reason
        isKnown = true
        let all = waiting
        waiting = []
        for each in all { each() }
        if reason != wasReason { changed() }
        time.after(Self.pause) { [weak self] in
            guard let self else { return }
            probeSockets(at: engine.map { [$0.socket][...] } ?? addresses[...], "")
        }
    }
}
