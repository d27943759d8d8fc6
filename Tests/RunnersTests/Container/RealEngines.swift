import Dispatch
import Glibc
import Testing

/// A suite's own real engines, started when a test first needs them and stopped after the last test.
struct RealEngines: SuiteTrait, TestScoping {
    static let kinds = ["docker", "podman"]
    /// Whether both engines can run here.
    static let canRun =
        geteuid() == 0
        && ["/usr/sbin/dockerd", "/usr/bin/podman", "/bin/busybox"].allSatisfy { exists($0) }

    /// The engine's folder, below `/var/tmp` because a socket's path must be short.
    static func folder(_ kind: String) -> String { "/var/tmp/conclave-engine-\(getpid())-\(kind)" }

    static func socket(_ kind: String) -> String {
        started
        return "\(folder(kind))/engine.sock"
    }

    /// Not part of the suite's scope, which is entered even if a filter skips all of its tests.
    private static let started: Void = forBoth { tool("start \($0) \(folder($0))") }

    func provideScope(
        for test: Test, testCase: Test.Case?, performing function: @Sendable () async throws -> Void
    ) async throws {
        defer { Self.forBoth { if exists(Self.folder($0)) { Self.tool("stop \(Self.folder($0))") } } }
        try await function()
    }

    private static func forBoth(_ body: @Sendable (String) -> Void) {
        DispatchQueue.concurrentPerform(iterations: kinds.count) { body(kinds[$0]) }
    }

    /// `kill` stops an engine abruptly; `again` restarts it.
    static func kill(_ kind: String) {
        started
        tool("kill \(folder(kind))")
    }

    static func again(_ kind: String) { tool("again \(folder(kind))") }

    static let tools = #filePath.split(separator: "/").dropLast(4).map { "/" + $0 }.joined() + "/Tools"

    private static func tool(_ words: String) {
        let code = unsafe system("\(tools)/engine \(words)")
        precondition(code == 0, "Tools/engine \(words) failed: \(code)")
    }
}
