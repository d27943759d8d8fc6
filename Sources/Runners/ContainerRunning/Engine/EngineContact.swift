import DockerJSON
import HostAccess
import Model
import Platform

/// An engine together with the facts that hold for as long as the same process answers.
package struct EngineContact {
    package let engine: Engine
    let pid: Int32
    let limits: EngineLimits
    let logDefaults: EngineLogDefaults
    /// The host's IDs of a container's user 0 and group 0.
    let rootOwner: (uid: UInt32, gid: UInt32)
    /// The reason why this engine can't run tasks.
    let refusal: String?

    private static let rootless =
        "the container engine is rootless and can't reach the files of this daemon's tasks; it must run as root"
    private static let apart =
        "the container engine runs in a separate mount namespace and can't see the files "
        + "of this daemon's tasks; start both in the host's namespace (no PrivateMounts= or similar)"

    private init(_ engine: Engine, pid: Int32, _ info: EngineInfo?) {
        self.engine = engine
        self.pid = pid
        limits = EngineLimits.of(pid)
        let arguments = (SmallFile.text("/proc/\(pid)/cmdline") ?? "").split(separator: "\0").map(String.init)
        logDefaults =
            engine.isPodman
            ? EngineLogDefaults(podman: SmallFile.text("/etc/containers/containers.conf") ?? "")
            : EngineLogDefaults(docker: info?.logDriver ?? "", arguments: arguments, read: SmallFile.text)
        rootOwner = info?.rootOwner ?? (0, 0)
        refusal = info?.isRootless == true ? Self.rootless : Self.isInOtherMountNamespace(pid) ? Self.apart : nil
    }

    /// Whether the process that answered is gone. That is never known of one outside our PID namespace.
    func hasEnded(on host: any Host) -> Bool {
        pid > 0 && (try? host.processes.adoptProcess(pid: pid, startTime: nil)) == nil
    }

    /// Pings `socket`, and examines the engine unless it is the `known` one.
    static func make(
        at socket: SocketAddress, known: EngineContact?, on host: any Host, done: @escaping Engine.Answer<EngineContact>
    ) {
        EnginePing.ping(socket, time: host.time) { result in
            switch result {
            case .failure(let error): done(.failure(error))
            case .success(let process):
                if let known, known.pid == process.pid { return done(.success(known)) }
                examine(socket, process, on: host, done: done)
            }
        }
    }

    private static func examine(
        _ socket: SocketAddress, _ process: Credentials, on host: any Host, done: @escaping Engine.Answer<EngineContact>
    ) {
        Engine.find(at: socket, sockets: host.sockets, time: host.time) { result in
            switch result {
            case .failure(let error): done(.failure(error))
            // Podman needs up to a second of processor time for `info`, and has no map for all containers.
            case .success(let engine) where engine.isPodman && process.uid == 0:
                done(.success(EngineContact(engine, pid: process.pid, nil)))
            case .success(let engine):
                engine.readInfo { info in done(info.map { EngineContact(engine, pid: process.pid, $0) }) }
            }
        }
    }

    /// Whether process `pid` is in a different mount namespace. Unknown counts as no: the check of the running
    /// container will catch it.
    static func isInOtherMountNamespace(_ pid: Int32) -> Bool {
        guard pid > 0, let theirs = try? Folder("/proc/\(pid)/ns"), let ours = try? Folder("/proc/self/ns"),
            let their = theirs.target(of: "mnt")
        else { return false }
        return their != ours.target(of: "mnt")
    }
}
