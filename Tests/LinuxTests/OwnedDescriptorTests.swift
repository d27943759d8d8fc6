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
}
