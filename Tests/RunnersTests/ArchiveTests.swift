import Bytes
import Foundation
import TaskHelper
import TestSupport
import Testing

/// The helper's end of `conclave cp` that unpacks, with archives that a hostile task could send.
@Suite struct ArchiveTests {
    private let folder = TemporaryFolder("archive", below: "/var/tmp")
    private let files = FileManager.default

    init() throws {
        try Data(Helper.bytes).write(to: URL(filePath: folder["helper"]))
        try files.setAttributes([.posixPermissions: 0o700], ofItemAtPath: folder["helper"])
        for name in ["outside", "named"] {
            try files.createDirectory(atPath: folder[name], withIntermediateDirectories: false)
        }
        try Data("mine".utf8).write(to: URL(filePath: folder["outside/file"]))
    }

    private func record(_ kind: Unicode.Scalar, _ payload: String = "", mode: UInt16 = 0o644) -> [UInt8] {
        let size = UInt32(payload.utf8.count)
        return [UInt8(ascii: kind), 0, UInt8(mode & 0xff), UInt8(mode >> 8)]
            + (0..<4).map { UInt8(truncatingIfNeeded: size >> (8 * $0)) } + [UInt8](repeating: 0, count: 8)
            + payload.utf8
    }

    private func file(_ name: String, mode: UInt16 = 0o644) -> [UInt8] {
        record("f", name, mode: mode) + record("c", "theirs") + record("e")
    }
    private func link(_ name: String, to target: String) -> [UInt8] { record("l", name) + record("c", target) }
    private func tree(_ name: String, _ entries: [UInt8]) -> [UInt8] { record("d", name) + entries + record("e") }

    /// Returns the exit code, after checking that nothing outside the named folder has changed.
    @discardableResult
    private func unpack(_ archive: [UInt8], as name: String = ".") throws -> Int32 {
        try Data(archive).write(to: URL(filePath: folder["archive"]))
        let shell = "exec \(folder["helper"]) tool unpack \(folder["named"]) \(name) <\(folder["archive"]) 2>/dev/null"
        let process = try Process.run(URL(filePath: "/bin/sh"), arguments: ["-c", shell])
        while process.isRunning { usleep(500) }
        #expect(process.terminationReason == .exit)
        #expect(
            try files.contentsOfDirectory(atPath: folder.path).sorted() == ["archive", "helper", "named", "outside"])
        #expect(try files.contentsOfDirectory(atPath: folder["outside"]) == ["file"])
        #expect(files.contents(atPath: folder["outside/file"]) == Data("mine".utf8))
        #expect(try !files.subpathsOfDirectory(atPath: folder["named"]).contains { $0.contains(".conclave-cp") })
        return process.terminationStatus
    }

    @Test(arguments: ["..", ".", "", "../outside/file", "/", String(repeating: "x", count: 256)])
    func `a name that is not one plain name is refused`(name: String) throws {
        #expect(try unpack(tree(".", file(name))) == 1)
        #expect(try unpack(tree(".", tree(name, file("file")))) == 1)
    }

    @Test func `no link is followed, whether it came in the same copy or an earlier one`() throws {
        #expect(try unpack(tree(".", link("a", to: folder["outside"]) + tree("a", file("file")))) == 1)
        #expect(try unpack(tree(".", tree("a", file("file")))) == 1)
        #expect(try unpack(tree(".", file("file")), as: "a") == 1)
        #expect(try unpack(tree(".", link("b", to: folder["outside/file"]) + file("b"))) == 0)
        #expect(files.contents(atPath: folder["named/b"]) == Data("theirs".utf8))
        #expect(try unpack(link(".", to: folder["outside/file"]), as: "c") == 1)
    }

    @Test func `the sender chooses neither the outermost name nor a mode with special bits`() throws {
        #expect(try unpack(file(".profile", mode: 0o6700), as: "asked") == 0)
        #expect(try files.contentsOfDirectory(atPath: folder["named"]) == ["asked"])
        #expect(try files.attributesOfItem(atPath: folder["named/asked"])[.posixPermissions] as? Int == 0o700)
    }

    @Test func `an archive that is cut anywhere fails, and leaves the old file`() throws {
        try Data("old".utf8).write(to: URL(filePath: folder["named/dump"]))
        for count in Effort.cases(0..<file(".").count) {
            #expect(try unpack(Array(file(".").prefix(count)), as: "dump") == 3)
            #expect(files.contents(atPath: folder["named/dump"]) == Data("old".utf8))
        }
    }

    /// Runs `script` in a root of its own, whose only room is a `/tmp` of 256 KiB. There, `/data` is a mounted file with
    /// the content `old`. The script's input is `archive`.
    ///
    /// - Returns: the script's exit code, and the content of that file.
    private func runBesideMountedFile(_ script: String, archive: [UInt8]) throws -> (code: Int32, content: String) {
        try Data(archive).write(to: URL(filePath: folder["archive"]))
        let setup = """
            set -e; cd \(folder.path); printf old >data; mount -t tmpfs root named; cp helper named
            mkdir named/tmp; touch named/data; mount -o remount,ro named
            mount -t tmpfs -o size=256k tmp named/tmp; mount --bind data named/data
            set +e; (\(script)) <archive 2>/dev/null; code=$?
            [ -z "$(ls -A named/tmp)" ] || exit 99
            exit $code
            """
        let process = try Process.run(URL(filePath: "/usr/bin/unshare"), arguments: ["-m", "/bin/sh", "-c", setup])
        while process.isRunning { usleep(500) }
        let content = files.contents(atPath: folder["data"]) ?? Data()
        return (process.terminationStatus, String(decoding: content, as: UTF8.self))
    }

    private static let unpackMounted = "unshare --root named /helper tool unpack /data data"

    /// A file that does not fit into the `/tmp` of `runBesideMountedFile`.
    private func largeFile(isInPlace: Bool) -> [UInt8] {
        var archive = record("f", ".")
        archive[1] = isInPlace ? 1 : 0
        for _ in 0..<5 { archive += record("c", String(repeating: "x", count: 60_000)) }
        return archive + record("e")
    }

    @Test(.enabled(if: geteuid() == 0, "mounting needs user 0"))
    func `a mounted file changes only once its copy is whole`() throws {
        let cut = try runBesideMountedFile(Self.unpackMounted, archive: Array(file(".").dropLast()))
        #expect(cut.code == 3)
        #expect(cut.content == "old")
        let shorter = record("f", ".") + record("c", "n") + record("e")
        let whole = try runBesideMountedFile(Self.unpackMounted, archive: shorter)
        #expect(whole.code == 0)
        #expect(whole.content == "n")
    }

    @Test(.enabled(if: geteuid() == 0, "mounting needs user 0"))
    func `without room for a second copy, a mounted file is overwritten only if the user allows it`() throws {
        let refused = try runBesideMountedFile(Self.unpackMounted, archive: largeFile(isInPlace: false))
        #expect(refused.code == 4)
        #expect(refused.content == "old")
        let allowed = try runBesideMountedFile(Self.unpackMounted, archive: largeFile(isInPlace: true))
        #expect(allowed.code == 0)
        #expect(allowed.content.utf8.count == 300_000)
    }

    @Test(.enabled(if: geteuid() == 0, "mounting needs user 0"))
    func `a task can't allow the client to overwrite a file in place`() throws {
        let script = "unshare --root named /helper copy whole unpack /data data"
        let refused = try runBesideMountedFile(script, archive: largeFile(isInPlace: true))
        #expect(refused.code == 4)
        #expect(refused.content == "old")
    }

    @Test(arguments: Effort.seeds(UInt64(1)...5))
    func `random and damaged archives write nothing outside`(seed: UInt64) throws {
        var chance = SplitMix(seed: seed)
        let words = ["a", "b", "file", "..", "../outside", folder["outside"], folder["outside/file"]]
        func entries(_ depth: Int) -> [UInt8] {
            (0..<Int.random(in: 1...3, using: &chance)).flatMap { _ in
                let (name, target) = (words[Int.random(in: 0...3, using: &chance)], words.randomElement(using: &chance))
                switch Int.random(in: 0...(depth < 3 ? 2 : 1), using: &chance) {
                case 0: return file(name)
                case 1: return link(name, to: target ?? "")
                default: return tree(name, entries(depth + 1))
                }
            }
        }
        for round in 0..<100 {
            var archive = tree(".", entries(0))
            for _ in 0..<round % 3 {
                archive[Int.random(in: archive.indices, using: &chance)] = .random(in: 0...255, using: &chance)
            }
            #expect([0, 1, 3].contains(try unpack(archive)))
        }
    }
}
