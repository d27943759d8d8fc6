import Bytes
import Foundation
import Model
import Platform
import Synchronization
import Testing

@testable import HostAccess
@testable import SecretFiles

/// `CONCLAVE_SWAPS=1000000` makes the long run.
@Suite(.enabled(if: geteuid() == 0, "mounting needs user 0"))
struct SwapTests {
    private static let sizes = ["large": 400_000, "small": 20]

    private final class Counts: Sendable {
        let reads = Atomic(0)
        let faults = Atomic(0)
        let isOver = Atomic(false)
    }

    @Test func `a tight reader never finds a pair torn, missing or mixed`() throws {
        let scratch = Scratch()
        let files = try SecretsFileSystem.mount(at: "\(scratch.path)/task", capacity: 64 << 20, demand: .required)
        defer { withExtendedLifetime(scratch) { files.wipe() } }
        let pairs = (UInt8(1)...7).map { mark in
            Self.sizes.map { name, size in
                let value = SecretBox(SecretBytes(copying: Bytes([UInt8](repeating: mark, count: size))))
                return TaskFile(path: name, content: .secret(value), uid: 0, gid: 0, mode: 0o400)
            }
        }
        var (now, seen) = (Moment.zero, 0)
        try files.replace(pairs[0], in: .secrets, now: now)
        let (counts, folder, ended) = (Counts(), files.path(of: .secrets), DispatchSemaphore(value: 0))
        Thread.detachNewThread {
            Self.readPairs(in: folder, counts)
            ended.signal()
        }
        defer {
            counts.isOver.store(true, ordering: .relaxed)
            ended.wait()
        }
        let swaps = ProcessInfo.processInfo.environment["CONCLAVE_SWAPS"].flatMap { Int($0) } ?? 5000
        var done = 0
        while done < swaps {
            // Each read counts as a second, so generations are removed as early as their retention allows.
            let reads = counts.reads.load(ordering: .acquiring)
            if reads > seen {
                now = now + .seconds(1)
                seen = reads
                files.collect(now: now)
            }
            do throws(RunnerError) {
                try files.replace(pairs[(done + 1) % pairs.count], in: .secrets, now: now)
                done += 1
            } catch {
                guard case .full = error else { throw error }
                sched_yield()
            }
        }
        let (reads, faults) = (counts.reads.load(ordering: .relaxed), counts.faults.load(ordering: .relaxed))
        #expect(faults == 0 && reads > swaps / 100, "\(faults) faults in \(reads) reads")
    }

    /// Reads both files through one open folder, and the small one by its plain name.
    private static func readPairs(in folder: String, _ counts: Counts) {
        var buffer = [UInt8](repeating: 0, count: 400_001)
        /// The byte that fills a whole file; `nil`: the file is missing or torn.
        func mark(_ name: String, _ size: Int, in parent: Int32) -> UInt8? {
            let file = unsafe openat(parent, name, O_RDONLY | O_CLOEXEC)
            defer { close(file) }
            guard unsafe read(file, &buffer, 400_001) == size, buffer[0] != 0 else { return nil }
            let isEven = unsafe buffer.withUnsafeBytes {
                unsafe memcmp($0.baseAddress!, $0.baseAddress! + 1, size - 1) == 0
            }
            return isEven ? buffer[0] : nil
        }
        while !counts.isOver.load(ordering: .relaxed) {
            let generation = unsafe open("\(folder)/..data", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
            let marks = sizes.map { mark($0.key, $0.value, in: generation) }
            close(generation)
            if marks[0] == nil || marks[0] != marks[1] || mark("\(folder)/small", 20, in: AT_FDCWD) == nil {
                counts.faults.add(1, ordering: .relaxed)
            }
            counts.reads.add(1, ordering: .releasing)
        }
    }
}
