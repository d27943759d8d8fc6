import Model
import Wire

/// A volume, or the source of a bind mount.
final class SimulatedFolder {
    /// Its time of birth, as on Linux.
    let identity: UInt64
    /// A number stands for each file's bytes.
    var files: [String: UInt64] = [:]
    var labels = StringMap()
    var isShare = false

    init(on host: SimulatedHost) {
        host.world.folders += 1
        identity = host.wallClock.rawValue + host.world.folders
    }

    func facts(named name: String) -> PlaceFacts {
        var facts = PlaceFacts()
        facts.name = name
        facts.exists = true
        facts.isElsewhere = isShare
        facts.isShare = isShare
        facts.hasContent = !isShare && !files.isEmpty
        facts.identity = isShare ? 0 : identity
        return facts
    }
}

extension FileDigest {
    init(simulated files: [String: UInt64]) {
        self.init()
        guard !files.isEmpty else { return }
        shape = UInt64(files.count)
        content = files.values.reduce(0) { $0 &+ $1 &* 0x9e37_79b9_7f4a_7c15 }
    }
}

/// The disk on which a host's engine keeps its volumes and containers. It survives a power loss.
final class SimulatedEngineDisk {
    let identity: UInt64
    var volumes: [String: SimulatedFolder] = [:]
    var containers: [TaskID: SimulatedMounts] = [:]

    /// The path below which the volumes' folders are.
    static let root = "/engine/"

    init(identity: UInt64) { self.identity = identity }
}

/// What a simulated container has mounted.
struct SimulatedMounts {
    var image: String
    var created: Timestamp
    /// By the paths in the container.
    var folders: [String: SimulatedFolder] = [:]
    var volumes: [String: String] = [:]
    /// The volumes that the engine has named.
    var anonymous: [String] = []
}
