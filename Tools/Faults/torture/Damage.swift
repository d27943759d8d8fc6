import Glibc
import Model

/// Disk corruption of files that are not open.
enum Damage {
    /// Flips a bit or clears a page in the written part of one of a manager's log, snapshot or identity files.
    ///
    /// - Returns: a description of the damage, for people.
    static func strike(
        _ state: String, mayHitIdentity: Bool, _ chance: inout Chance
    ) throws(Failure) -> String {
        let logs = files(in: "\(state)/log"), snapshots = files(in: "\(state)/snapshots")
        let path =
            if mayHitIdentity, chance.below(8) == 0 {
                "\(state)/\(chance.pick(["identity", "keyring", "unlock"]))\(chance.pick(["", ".copy"]))"
            } else if !snapshots.isEmpty, chance.below(4) == 0 {
                chance.pick(snapshots)
            } else if chance.below(2) == 0, let newest = logs.last(where: { $0.contains("/seg-") }) {
                newest
            } else {
                chance.pick(logs)
            }
        let file = unsafe open(path, O_RDWR | O_CLOEXEC)
        guard file >= 0 else { throw Failure(.unspecified, "\(path) can't be opened") }
        defer { close(file) }
        let used = usedBytes(of: file)
        guard used > 0 else { return "nothing, since \(path) is empty" }
        // The end is the most sensitive part: it may have been acknowledged a moment ago.
        let offset = chance.below(2) == 0 ? max(0, used - 1 - chance.below(min(used, 20_000))) : chance.below(used)
        if chance.below(3) == 0 {
            let start = offset & ~4095
            let page = [UInt8](repeating: 0, count: min(4096, used - start))
            _ = unsafe pwrite(file, page, page.count, off_t(start))
            fsync(file)
            return "a cleared page at \(start) of \(used) in \(path)"
        }
        var byte: UInt8 = 0
        _ = unsafe pread(file, &byte, 1, off_t(offset))
        byte ^= 1 << UInt8(chance.below(8))
        _ = unsafe pwrite(file, &byte, 1, off_t(offset))
        fsync(file)
        return "a flipped bit at \(offset) of \(used) in \(path)"
    }

    /// The sorted paths of a folder's segments, snapshots and `tail`, without the spare files that wait for reuse.
    private static func files(in folder: String) -> [String] {
        guard let directory = unsafe opendir(folder) else { return [] }
        defer { unsafe closedir(directory) }
        var names: [String] = []
        while let entry = unsafe readdir(directory) {
            let name = unsafe withUnsafeBytes(of: &entry.pointee.d_name) {
                unsafe String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self)
            }
            if ["seg-", "snap-", "tail"].contains(where: name.hasPrefix) { names.append("\(folder)/\(name)") }
        }
        return names.sorted()
    }

    /// The file's size without the zeros at its end.
    private static func usedBytes(of file: Int32) -> Int {
        var end = Int(lseek(file, 0, SEEK_END))
        var block = [UInt8](repeating: 0, count: 65_536)
        while end > 0 {
            let start = max(0, end - block.count)
            let count = unsafe pread(file, &block, end - start, off_t(start))
            guard count > 0 else { return 0 }
            if let last = block[..<count].lastIndex(where: { $0 != 0 }) { return start + last + 1 }
            end = start
        }
        return 0
    }
}
