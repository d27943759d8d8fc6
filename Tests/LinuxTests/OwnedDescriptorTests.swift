import Glibc
import Linux
import Model
import Platform
import TestSupport
import Testing

struct OwnedDescriptorTests {
    @Test func `a descriptor is closed with its last reference`() throws {
        let loop = Loop()
        let recorder = Recorder()
        do {
            let pipe = try loop.openPipe()
            try loop.openPipeStream(pipe.read).startEvents(recorder)
        }
        #expect(loop.wait { recorder.reason == .ended })
    }

    @Test func `the earlier owner can't close a descriptor that has moved`() throws {
        let earlier = try Loop().openFile("/dev/zero", append: false)
        let later = earlier.move()
        earlier.close()
        #expect(!earlier.isOpen && target(of: later.number) == "/dev/zero")
    }

    @Test func `a standard descriptor stays open`() {
        let before = target(of: STDERR_FILENO)
        OwnedDescriptor.standardError.move().close()
        #expect(target(of: STDERR_FILENO) == before)
    }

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

    @Test func `the pidfd of an ended process can be passed on, whatever was opened since`() throws {
        let loop = Loop()
        let ended = try loop.shell("true")
        #expect(loop.end(of: ended) == .exited(0))
        let others = try (0..<8).map { _ in try loop.openPipe() }
        let check = try loop.shell("readlink /proc/self/fd/3 | grep -q pidfd") {
            $0.descriptors = [(child: 3, ours: ended.pidfd)]
        }
        #expect(loop.end(of: check) == .exited(0))
        withExtendedLifetime(others) {}
    }

    @Test func `a listener may be closed by the handler of its connection`() throws {
        let loop = Loop()
        let folder = TemporaryFolder()
        let address = SocketAddress.unix(path: folder["socket"])
        var listener: (any Listener)?
        listener = try loop.listen(address, ListenOptions()) { _ in listener.take()?.close() }
        loop.connect(address, timeout: scaled(.seconds(10))) { _ in }
        #expect(loop.wait { listener == nil })
    }

    /// In a process of its own, where the numbers of the next descriptors are known.
    @Test func `a child that never reports its start is given up, killed and reaped`() async {
        await #expect(processExitsWith: .success) { try Self.spawnSilentChild() }
    }

    private static func spawnSilentChild() throws {
        let loop = Loop()
        // The pipe for the child's report gets these numbers, so the program inherits it and keeps it open.
        let probe = try loop.openPipe()
        let report = OwnedDescriptor(probe.write.number)
        defer { _ = report.handOver() }
        for end in [probe.read, probe.write] { end.close() }
        let error = #expect(throws: SystemError.self) {
            try loop.shell("exec sleep 600") {
                $0.descriptors = [(child: 3, ours: report)]
                $0.startTimeout = .milliseconds(200)
            }
        }
        try #require(error?.code == ETIMEDOUT)
        // Neither a running child nor a zombie is left.
        let isGone = loop.watch {
            var child = unsafe siginfo_t()
            return unsafe waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT) < 0 && errno == ECHILD
        }
        try #require(isGone)
    }
}
