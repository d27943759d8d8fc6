import Glibc
import HostAccess
import Platform
import Synchronization

/// The `bwrap` that makes sandboxes: the installed file, or a copy of it in the daemon's memory.
struct Bubblewrap: Equatable {
    var path: String
    /// Whether `path` is one of the daemon's descriptors, which a child must inherit.
    var isCopy = false

    /// The last copy, so that repeated self-tests don't use up descriptors.
    private static let copied = Mutex<(bytes: [UInt8], path: String)?>(nil)

    static func installed(among paths: [String]) -> Bubblewrap? {
        paths.first { unsafe access($0, X_OK) == 0 }.map { Bubblewrap(path: $0) }
    }

    /// The same program without its path.
    ///
    /// Ubuntu's AppArmor profile for `/usr/bin/bwrap` denies its children every capability, so that users can't gain
    /// any through it. It has no exception for root, and a sandbox's process 1 needs capabilities to confine the task.
    /// Only root can reach this copy, so the profile still holds for everybody else.
    func copy(on host: any Host) -> Bubblewrap? {
        guard let bytes = SmallFile.bytes(path) else { return nil }
        if let last = Self.copied.withLock({ $0 }), last.bytes == bytes {
            return Bubblewrap(path: last.path, isCopy: true)
        }
        guard let sealed = try? host.processes.sealProgram(bytes, name: "conclave-bwrap") else { return nil }
        Self.copied.withLock { $0 = (bytes, sealed) }
        return Bubblewrap(path: sealed, isCopy: true)
    }
}
