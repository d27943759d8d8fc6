import Bytes
import Glibc
import Platform

/// The file `<run>/lock/key`. The folder is a ramfs, since `/run` itself may be swapped out.
package final class BootKeyFile: BootMemory {
    private let folder: String
    private let files: any Files

    /// MS_NOSUID, MS_NODEV and MS_NOEXEC.
    private static let flags = UInt(2 | 4 | 8)

    package init(runDirectory: String, _ files: any Files) {
        folder = "\(runDirectory)/lock"
        self.files = files
    }

    private var path: String { "\(folder)/key" }

    package func recallKey() -> SecretBox? {
        guard let key = try? files.read(path, limit: 32) else { return nil }
        defer { key.wipe() }
        return key.count == 32 ? SecretBox(SecretBytes(copying: key)) : nil
    }

    package func keepKey(_ key: SecretBox) throws(SystemError) {
        if try files.status(folder) == nil { try files.makeDirectory(folder, mode: 0o700) }
        if !MemoryMount.isMounted(at: folder) {
            guard unsafe "mode=700".withCString({ unsafe mount("conclave", folder, "ramfs", Self.flags, $0) }) == 0
            else {
                throw SystemError("mount", folder, code: errno, detail: "error \(errno)")
            }
        }
        try files.remove(path)
        try files.createSecret(path, key, mode: 0o600, uid: 0, gid: 0)
    }

    package func forgetKey() {
        guard MemoryMount.isMounted(at: folder) else { return }
        // The kernel does not clear the pages of a removed file.
        try? files.open(path, create: false).write(Bytes([UInt8](repeating: 0, count: 32)), at: 0)
        _ = try? files.remove(path)
        _ = unsafe umount2(folder, MemoryMount.detach)
    }
}
