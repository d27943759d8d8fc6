import Glibc
import Synchronization

/// The allocator of `SecretBytes`: its memory is locked, excluded from core files and zeroed before reuse.
///
/// Slots of up to 4 KiB (keys and most values) are cut from 64 KiB regions that stay mapped, one slot size per region.
/// Each larger value has its own mapping, and only the last few are kept for reuse. One mapping per key or request would
/// cost several system calls, a memory area and a flush of every processor's page tables.
public final class SecretArena: Sendable {
    public static let shared = SecretArena()

    /// A piece of the arena.
    @safe
    struct Slot: @unchecked Sendable {
        let base: UnsafeMutableRawPointer
        let capacity: Int
    }

    /// The protections that the host has granted to every mapping so far.
    private struct Marks {
        var isLocked = true
        var isExcludedFromCore = true
    }

    /// The slot sizes; a larger value gets its own mapping.
    private static let sizes: InlineArray<5, Int> = [64, 256, 1024, 2048, 4096]
    private static let regionBytes = 65_536
    /// The free slots of each size. Sealing one value takes dozens, on several threads at once, so nothing here is shared by
    /// counting references.
    private let free = Mutex(InlineArray<5, [Slot]>(repeating: []))
    /// Released mappings of larger values, oldest first.
    private let kept = Mutex([Slot]())
    /// Room for the copies that one request makes of a value, and a small part of the usual limit of locked memory.
    private static let keptBytes = 1 << 20
    private let marks = Mutex(Marks())
    private let pageBytes = Int(getpagesize())

    /// Whether every piece so far could be locked (`RLIMIT_MEMLOCK`) and left out of core files.
    public var isLocked: Bool { marks.withLock { $0.isLocked && $0.isExcludedFromCore } }

    func allocateSlot(_ count: Int) -> Slot {
        guard let kind = Self.kind(holding: count) else { return allocateLarge(count) }
        return free.withLock { free in
            if let slot = free[kind].popLast() { return slot }
            let region = mapLockedPages(Self.regionBytes)
            let size = Self.sizes[kind]
            for offset in stride(from: 0, to: Self.regionBytes, by: size) {
                unsafe free[kind].append(Slot(base: region.base + offset, capacity: size))
            }
            return free[kind].removeLast()
        }
    }

    func releaseSlot(_ slot: Slot) {
        unsafe explicit_bzero(slot.base, slot.capacity)
        guard let kind = Self.kind(holding: slot.capacity) else { return releaseLarge(slot) }
        free.withLock { $0[kind].append(slot) }
    }

    private static func kind(holding count: Int) -> Int? { sizes.indices.first { count <= sizes[$0] } }

    private func allocateLarge(_ count: Int) -> Slot {
        let reused = kept.withLock { kept in
            kept.lastIndex { (count...count + count / 4 + pageBytes).contains($0.capacity) }.map { kept.remove(at: $0) }
        }
        return reused ?? mapLockedPages(count)
    }

    private func releaseLarge(_ slot: Slot) {
        kept.withLock { kept in
            kept.append(slot)
            while kept.count > 16 || kept.reduce(0, { $0 + $1.capacity }) > Self.keptBytes {
                let oldest = kept.removeFirst()
                unsafe munmap(oldest.base, oldest.capacity)
            }
        }
    }

    private func mapLockedPages(_ count: Int) -> Slot {
        let capacity = (count + pageBytes - 1) / pageBytes * pageBytes
        let base = unsafe mmap(nil, capacity, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)
        guard let base = unsafe base, unsafe base != MAP_FAILED else {
            preconditionFailure("no memory for a secret of \(count) bytes")
        }
        let isLocked = unsafe mlock(base, capacity) == 0
        // A core file or a forked child must not hold what the process wiped.
        let isDontDump = unsafe madvise(base, capacity, MADV_DONTDUMP) == 0
        let isDontFork = unsafe madvise(base, capacity, MADV_DONTFORK) == 0
        if !isLocked || !isDontDump || !isDontFork {
            marks.withLock { marks in
                if !isLocked { marks.isLocked = false }
                if !isDontDump || !isDontFork { marks.isExcludedFromCore = false }
            }
        }
        return unsafe Slot(base: base, capacity: capacity)
    }
}
