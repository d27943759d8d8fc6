import Bytes
import Glibc
import Model
import TestTraits
import Testing
import Wire

@testable import Link

/// The resident memory that channels cost. Each test runs in its own process, so that no other test adds any.
@Suite(.ownProcess) struct MemoryTests {
    /// The resident bytes, without the program's own pages, which are loaded on demand. `statm` is cheaper but off by
    /// up to a megabyte, since each processor caches a part of the count.
    private static func residentBytes() throws -> Int {
        guard let file = unsafe fopen("/proc/self/smaps_rollup", "r") else { throw LinkError.cut }
        defer { unsafe fclose(file) }
        var line = [CChar](repeating: 0, count: 256)
        while unsafe fgets(&line, 256, file) != nil {
            let words = String(decoding: line.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
                .split(separator: " ")
            if words[0] == "Anonymous:" { return try #require(Int(words[1])) * 1024 }
        }
        throw LinkError.cut
    }

    private static func measure<T>(_ count: Int, _ make: () throws -> [T]) throws -> Int {
        // Memory that earlier tests have freed would be reused and go unmeasured.
        typealias Trim = @convention(c) (Int) -> Int32
        let trim = try unsafe unsafeBitCast(#require(unsafe dlsym(nil, "malloc_trim")), to: Trim.self)
        _ = trim(0)
        let before = try residentBytes()
        let made = try make()
        let each = try (residentBytes() - before) / count
        #expect(made.count == count)
        return each
    }

    @Test func `ten thousand channels that were used and are idle keep next to nothing`() async {
        await #expect(processExitsWith: .success) { try Self.measureIdle() }
    }

    private static func measureIdle() throws {
        let ends = try #require(try Opening().run())
        let each = try Self.measure(10_000) {
            try (0..<10_000).map { number in
                var (near, far) = (ends.dialler, ends.acceptor)
                var dialler = Multiplexer(.dialler, frameBytes: Limits.frameBytes, at: .zero)
                var acceptor = Multiplexer(.acceptor, frameBytes: Limits.workerFrameBytes, at: .zero)
                // A hundred of the channels were busy once, which must leave nothing behind either.
                for size in number < 100 ? [10, 60_000] : [10] {
                    dialler.queueMessage(.register, stream: 0, filled(size))
                    let plain = try far.open(near.seal(dialler.takeFrames(.max)))
                    _ = try acceptor.receiveBytes(plain, at: .zero)
                }
                return (acceptor, far)
            }
        }
        print("an idle channel and its records: \(each) bytes")
        #expect(each < 4096)
    }

    @Test func `an incomplete frame or message costs no more than its limit, however it is cut`() async {
        await #expect(processExitsWith: .success) { try Self.measureUnfinished() }
    }

    private static func measureUnfinished() throws {
        // The largest frame, one byte at a time, without its last byte.
        let byBytes = try Self.measure(50) {
            try (0..<50).map { _ in
                var worker = Multiplexer(.acceptor, frameBytes: Limits.workerFrameBytes, at: .zero)
                _ = try worker.receiveBytes(frame(.register, stream: 0, length: Limits.workerFrameBytes), at: .zero)
                for _ in 1..<Limits.workerFrameBytes { _ = try worker.receiveBytes(filled(1), at: .zero) }
                #expect(worker.heldBytes == Limits.workerFrameBytes - 1)
                return worker
            }
        }
        print("a worker's frame, byte by byte: \(byBytes) bytes")
        #expect(byBytes < Limits.workerFrameBytes * 2)
        // Parts of a few bytes, each in a piece of its own that is far larger.
        let byParts = try Self.measure(20) {
            try (0..<20).map { _ in
                var worker = Multiplexer(.acceptor, frameBytes: Limits.workerFrameBytes, at: .zero)
                for _ in 0..<1024 {
                    let part = frame(.register, stream: 0, flags: .more, body: filled(1)).array
                    let rest = frame(.assignmentApplied, stream: 0, body: filled(60_000)).array
                    _ = try worker.receiveBytes(Bytes(part + rest), at: .zero)
                }
                #expect(throws: LinkError.exceeded(.messageParts(1024))) {
                    try worker.receiveBytes(frame(.register, stream: 0, flags: .more, body: filled(1)), at: .zero)
                }
                return worker
            }
        }
        print("a worker's message in 1024 parts: \(byParts) bytes")
        #expect(byParts < 512 * 1024)
    }
}
