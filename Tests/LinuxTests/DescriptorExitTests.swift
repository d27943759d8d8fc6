import Glibc
import Linux
import Model
import Platform
import TestSupport
import TestTraits
import Testing

/// A closed descriptor fails at once.
@Suite(.ownProcess) struct DescriptorExitTests {
    @Test func `passing on a closed descriptor stops the process`() async {
        await #expect(processExitsWith: .failure) {
            let loop = Loop()
            guard let file = try? loop.openFile("/dev/null", append: false) else { return }
            file.close()
            _ = try? loop.shell("true") { $0.descriptors = [(child: 3, ours: file)] }
        }
    }

    @Test func `using a descriptor that a stream has taken stops the process`() async {
        await #expect(processExitsWith: .failure) {
            let loop = Loop()
            guard let pipe = try? loop.openPipe(), (try? loop.openPipeStream(pipe.read)) != nil else { return }
            _ = fcntl(pipe.read.number, F_GETFD)
        }
    }

    @Test func `a child that never reports its start is given up, killed and reaped`() async {
        await #expect(processExitsWith: .success) { try Self.spawnSilentChild() }
    }

    /// In a process of its own, where the numbers of the next descriptors are known.
    private static func spawnSilentChild() throws {
        let loop = Loop()
        // The test library's threads open descriptors of their own while they start, which spoils an attempt.
        var error: SystemError?
        for _ in 1...5 where error == nil { error = try failToSpawn(on: loop) }
        try #require(error?.code == ETIMEDOUT)
        // Neither a running child nor a zombie is left.
        let isGone = loop.watch {
            var child = unsafe siginfo_t()
            return unsafe waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT) < 0 && errno == ECHILD
        }
        try #require(isGone)
    }

    /// `nil`: the child has reported its start, and is gone again.
    private static func failToSpawn(on loop: Loop) throws -> SystemError? {
        // The pipe for the child's report gets these numbers, so the program inherits it and keeps it open.
        let probe = try loop.openPipe()
        let report = OwnedDescriptor(probe.write.number)
        defer { _ = report.handOver() }
        for end in [probe.read, probe.write] { end.close() }
        var hasEnded = false
        do {
            let child = try loop.shell("exec sleep 600") {
                $0.descriptors = [(child: 3, ours: report)]
                $0.startTimeout = .milliseconds(200)
            }
            child.onExit { _ in hasEnded = true }
            _ = try? child.signal(SIGKILL)
            _ = withExtendedLifetime(child) { loop.run { hasEnded } }
            return nil
        } catch {
            return error as? SystemError
        }
    }
}
