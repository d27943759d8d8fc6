import DockerJSON
import Meanings
import Model
import Networking
import Platform
import Supervision

/// Keeps `EngineChains.fence` on the host for as long as that has a local network of ours.
final class LocalFence {
    private let host: any Host
    private var neededAt: Moment?
    private var failure: String?

    /// Podman makes a network's bridge only when a container starts.
    private static let linger = Duration.seconds(30)

    init(host: any Host) { self.host = host }

    /// While the fence is needed it is checked at every tick, since a flush of the rules would open the networks.
    var isNeeded: Bool { neededAt != nil }

    /// Called before the engine is asked for such a network.
    func raise() {
        if exchange(&neededAt, with: host.time.now) == nil { change(EngineChains.fence) }
    }

    func remove(done: @escaping () -> Void) {
        guard neededAt.take() != nil else { return done() }
        change(EngineChains.fenceRemoval, done: done)
    }

    private func change(_ command: HostCommand, done: @escaping () -> Void = {}) {
        HostPrograms(host: host).run(command) { [self] in
            failure = $0.failure
            done()
        }
    }

    /// Raises or removes it, as the host's links need.
    ///
    /// - Returns: why a local network is not isolated.
    func keep(_ chains: EngineChains, _ links: [String], _ networks: [EngineNetwork]) -> [Fault] {
        if links.contains(where: { $0.hasPrefix(HostNames.localPrefix) }) { neededAt = host.time.now }
        if neededAt.map({ host.time.now > $0 + Self.linger }) == true { neededAt = nil }
        if chains.hasFence != isNeeded { change(isNeeded ? EngineChains.fence : EngineChains.fenceRemoval) }
        var faults: [Fault] = []
        if let why = failure {
            faults.append(Fault(.linkFailed, text: "the table for local networks can't be set up: \(why)"))
        }
        let open = networks.first {
            $0.isOurs && $0.clusterID.isEmpty && $0.bridge == nil && ($0.isInternal || links.contains("podman0"))
        }
        guard let open else { return faults }
        let target = open.isInternal ? "its host" : "Podman's default network"
        let text = "network \(open.name) was created before the upgrade, and is still open to \(target)"
        return faults + [Fault(.notIsolated, text: text)]
    }
}
