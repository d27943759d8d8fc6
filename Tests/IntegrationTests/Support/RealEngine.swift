import Foundation
import Synchronization

/// A container engine private to a test or a suite, with an image `centos:latest`; `stop` ends and removes it.
struct RealEngine {
    static let kinds = ["docker", "podman"]
    static let canRun =
        isRoot
        && ["/usr/sbin/dockerd", "/usr/bin/podman", "/bin/busybox"].allSatisfy(FileManager.default.fileExists)

    let folder: String
    /// The command that runs its further arguments on the engine's host; empty: that is this machine.
    private let launcher: [String]

    /// An engine that another tool has started.
    init(runningIn folder: String, launcher: [String]) {
        self.folder = folder
        self.launcher = launcher
    }

    init(_ kind: String) throws {
        self.init(runningIn: "/var/tmp/conclave-test-\(kind)-\(UUID().uuidString.prefix(8))", launcher: [])
        try tool(["start", kind, folder])
    }

    private static let kept = Mutex<[String: RealEngine]>([:])

    /// An empty engine that the tests of one serialized suite use in turn, and that ends with the process. A test that
    /// kills its engine or pulls an image needs one of its own.
    static func shared(_ kind: String, by suite: String) throws -> RealEngine {
        try kept.withLock { engines in
            if let engine = engines[suite + kind] {
                try engine.tool(["clear", engine.folder])
                return engine
            }
            let engine = try RealEngine(kind)
            if engines.isEmpty { atexit { for engine in RealEngine.kept.withLock({ $0.values }) { engine.stop() } } }
            engines[suite + kind] = engine
            return engine
        }
    }

    /// The engine's address, for `conclaved --engine`.
    var address: String { "unix://\(folder)/engine.sock" }

    /// Kills the engine; `again` restarts it.
    func kill() throws { try tool(["kill", folder]) }
    func again() throws { try tool(["again", folder]) }
    func stop() { try? tool(["stop", folder]) }

    /// The IDs of the engine's containers, in any state.
    func containers() throws -> [String] { try values(of: "Id", "containers/json?all=1") }

    /// The names of the engine's networks, except the built-in ones.
    func networks() throws -> [String] {
        try values(of: "Name", "networks").filter { !["bridge", "host", "none", "podman"].contains($0) }.sorted()
    }

    /// Whether `text` is in any file that the engine keeps, or in its description of a container.
    func holds(_ text: String) throws -> Bool {
        let kept = ["root", "exec", "log"].map { "\(folder)/\($0)" }
        if try run("/bin/grep", ["-rqsF", "--devices=skip", text] + kept).code == 0 { return true }
        return try containers().contains { try ask("containers/\($0)/json").contains(text) }
    }

    private func ask(_ path: String) throws -> String {
        try run("/usr/bin/curl", ["-s", "--unix-socket", "\(folder)/engine.sock", "http://engine/v1.41/\(path)"]).output
    }

    /// The values of `key` in the objects of an API response.
    private func values(of key: String, _ path: String) throws -> [String] {
        let objects = try JSONSerialization.jsonObject(with: Data(ask(path).utf8)) as? [[String: Any]]
        return (objects ?? []).compactMap { $0[key] as? String }
    }

    private func tool(_ arguments: [String]) throws {
        let (program, arguments) = line(Self.script, arguments)
        let finished = try run(program, arguments)
        if finished.code != 0 { throw TestFailure("Tools/engine \(arguments): \(finished.all)") }
    }

    private static let script = URL(filePath: #filePath).deletingLastPathComponent()
        .appending(path: "../../../Tools/engine").standardized.path

    /// The command line that runs `program` on the engine's host.
    func line(_ program: String, _ arguments: [String]) -> (program: String, arguments: [String]) {
        let words = launcher + [program] + arguments
        return (words[0], Array(words.dropFirst()))
    }
}
