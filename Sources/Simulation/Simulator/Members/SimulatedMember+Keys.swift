import Bytes
import Managing
import Model
import RaftLog
import SimulatedDisks
import Storage
import Store

// MARK: - Rotating the log key

extension SimulatedMember {
    static func logKey(_ id: UInt32) -> LogKey {
        let secret = unsafe SecretBytes(count: 32) { buffer in
            for offset in 0..<32 { unsafe buffer[offset] = UInt8(truncatingIfNeeded: id >> (offset % 4 * 8)) }
        }
        return LogKey(id: id, secret: SecretBox(secret))
    }

    /// Whether the keyring still has older keys.
    var hasOldKeys: Bool { keys.keys.count > 1 }

    /// Adds a key and rotates to it, unless this process is rotating already. The older keys are then dropped.
    func rotateLogKey() {
        guard let process, process.isAlive else { return }
        process.world.plan(after: 10, in: process) { [self] in
            guard let member, !isRotating else { return }
            isRotating = true
            keys = LogKeys(keys.keys + [Self.logKey(keys.current.id + 1)])
            let index = member.store.index
            member.rotateLogKey(to: keys) { [self, unowned member] in
                keys = keys.withoutOlder
                isRotating = false
                simulation.keyRotations += 1
                if member.persistence.named?.index ?? .zero < index {
                    simulation.recordViolation("L8: \(host.name) rotated its key without a snapshot of \(index)")
                }
                if let file = fileWithOldKey {
                    simulation.recordViolation("L8: \(host.name) rotated its key, but \(file) has an older one")
                }
            }
        }
    }

    /// A file other than a spare that has a page with the number of an older key.
    private var fileWithOldKey: String? {
        let disk = host.files.disk
        return ((try? disk.list()) ?? []).first { path in
            let offsets = path.hasSuffix("/tail") ? [0, LogLimits.pageBytes] : [0]
            return !path.contains("/spare-")
                && offsets.contains { offset in
                    guard let id = try? disk.read(path, at: offset + 12, count: 4), id.count == 4 else { return false }
                    return id.array.reversed().reduce(0) { $0 << 8 | UInt32($1) } != keys.current.id
                }
        }
    }
}
