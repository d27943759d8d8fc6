import Bytes
import Glibc

/// Random bytes to search for in this process's own memory. The canary stores them masked, so they are found only where
/// the code under test put them.
package struct MaskedCanary: Sendable {
    package static let byteCount = 32
    private static let mask: UInt8 = 0x5a
    private let masked: [UInt8]

    package init() {
        var random = SystemRandomNumberGenerator()
        masked = (0..<Self.byteCount).map { _ in UInt8(truncatingIfNeeded: random.next()) }
    }

    /// The bytes themselves, in locked memory.
    package var secret: SecretBox {
        SecretBox(
            unsafe SecretBytes(count: masked.count) { buffer in
                for offset in masked.indices { unsafe buffer[offset] = masked[offset] ^ Self.mask }
            })
    }

    /// The bytes themselves, repeated `times` times, in ordinary memory that is not wiped automatically.
    package func repeated(_ times: Int) -> Bytes {
        Bytes((0..<masked.count * times).map { masked[$0 % masked.count] ^ Self.mask })
    }

    /// The number of copies in memory, as `/proc/self/mem` shows it: in mappings that are locked and excluded from core
    /// files, and in all other writable ones.
    package func count() throws -> (locked: Int, elsewhere: Int) {
        let file = unsafe open("/proc/self/mem", O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw SearchFailed(what: "/proc/self/mem can't be opened") }
        defer { _ = close(file) }
        let window = UnsafeMutableRawBufferPointer.allocate(byteCount: 1 << 20, alignment: 4096)
        defer {
            unsafe window.initializeMemory(as: UInt8.self, repeating: 0)
            unsafe window.deallocate()
        }
        let first = UInt64(UInt(bitPattern: window.baseAddress))
        let own = first..<first + UInt64(window.count)
        var found = (locked: 0, elsewhere: 0)
        for mapping in try Mapping.all() {
            var start = mapping.start
            while start < mapping.end {
                let want = min(window.count, Int(mapping.end - start))
                let got = unsafe pread(file, window.baseAddress, want, off_t(start))
                guard got >= masked.count else { break }
                // The search also reads its own window; copies there do not count.
                let offsets = unsafe offsets(in: UnsafeRawBufferPointer(rebasing: window[..<got]))
                    .filter { !own.contains(start + UInt64($0)) }
                if mapping.isLocked { found.locked += offsets.count } else { found.elsewhere += offsets.count }
                if got < want || start + UInt64(got) >= mapping.end { break }
                // Windows overlap, so a copy that straddles two is whole in the second.
                start += UInt64(got - masked.count + 1)
            }
        }
        return found
    }

    private func offsets(in bytes: UnsafeRawBufferPointer) -> [Int] {
        guard let base = bytes.baseAddress else { return [] }
        var offsets: [Int] = []
        var next = 0
        while next + masked.count <= bytes.count,
            let hit = unsafe memchr(base + next, Int32(masked[0] ^ Self.mask), bytes.count - next)
        {
            let offset = unsafe UnsafeRawPointer(hit) - base
            if offset + masked.count <= bytes.count, unsafe begins(base + offset) { offsets.append(offset) }
            next = offset + 1
        }
        return offsets
    }

    private func begins(_ base: UnsafeRawPointer) -> Bool {
        for (offset, byte) in masked.enumerated() {
            if unsafe base.load(fromByteOffset: offset, as: UInt8.self) ^ Self.mask != byte { return false }
        }
        return true
    }
}

package struct SearchFailed: Error { var what: String }

/// A part of this process's memory that can be written, from `/proc/self/smaps`.
private struct Mapping {
    var start: UInt64
    var end: UInt64
    var isWritable: Bool
    /// Locked, and left out of core files.
    var isLocked = false

    static func all() throws -> [Mapping] {
        var mappings: [Mapping] = []
        for line in try text("/proc/self/smaps").split(separator: "\n") {
            let words = line.split(separator: " ")
            if words.first == "VmFlags:" {
                mappings[mappings.count - 1].isLocked = words.contains("lo") && words.contains("dd")
            } else if let bounds = words.first?.split(separator: "-"), bounds.count == 2,
                let start = UInt64(bounds[0], radix: 16), let end = UInt64(bounds[1], radix: 16)
            {
                mappings.append(Mapping(start: start, end: end, isWritable: words[1].hasPrefix("rw")))
            }
        }
        return mappings.filter(\.isWritable)
    }

    private static func text(_ path: String) throws -> String {
        let file = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw SearchFailed(what: "\(path) can't be opened") }
        defer { _ = close(file) }
        var all: [UInt8] = []
        var buffer = [UInt8](repeating: 0, count: 65_536)
        while true {
            let count = unsafe read(file, &buffer, buffer.count)
            if count <= 0 { return String(decoding: all, as: UTF8.self) }
            all += buffer[..<count]
        }
    }
}
