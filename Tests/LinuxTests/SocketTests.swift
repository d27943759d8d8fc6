import Bytes
import Glibc
import Model
import Platform
import TestSupport
import Testing

@testable import Linux

@Suite(.serialized) struct SocketTests {
    /// A listener and the two ends of a connection to it, not yet started.
    private func pair(_ loop: Loop, _ address: SocketAddress, _ options: ListenOptions = ListenOptions()) throws
        -> (listener: any Listener, server: any Connection, client: any Connection)
    {
        var server: (any Connection)?
        var client: (any Connection)?
        let listener = try loop.listen(address, options) { server = $0 }
        loop.connect(listener.address, timeout: scaled(.seconds(5))) { client = try? $0.get() }
        try #require(loop.wait { server != nil && client != nil })
        return (listener, server!, client!)
    }

    @Test func `a unix socket has the given mode, identifies its peer, and is removed with its listener`() throws {
        let loop = Loop()
        let scratch = TemporaryFolder()
        var options = ListenOptions()
        options.mode = 0o660
        let (listener, server, client) = try pair(loop, .unix(path: scratch["s"]), options)
        let status = try LinuxFiles().status(scratch["s"])
        #expect(status?.kind == .socket && status?.mode == 0o660)
        #expect(server.credentials?.uid == geteuid())
        #expect(server.credentials?.pid == getpid())
        server.abort()
        client.abort()
        listener.close()
        #expect(try LinuxFiles().status(scratch["s"]) == nil)
    }

    @Test func `a stale socket file is replaced, and one in use is not`() throws {
        let loop = Loop()
        let scratch = TemporaryFolder()
        // A listener that died leaves its file.
        let stale = try loop.shell(
            "exec perl -MSocket -e 'socket(S,AF_UNIX,SOCK_STREAM,0); bind(S,pack_sockaddr_un($ARGV[0]))' \(scratch["s"])"
        )
        #expect(loop.end(of: stale) == .exited(0))
        #expect(try LinuxFiles().status(scratch["s"])?.kind == .socket)
        let listener = try loop.listen(.unix(path: scratch["s"]), ListenOptions()) { $0.abort() }
        #expect {
            _ = try loop.listen(.unix(path: scratch["s"]), ListenOptions()) { _ in }
        } throws: {
            ($0 as? SystemError)?.code == EADDRINUSE
        }
        listener.close()
    }

    @Test func `busy connections in the background are served a few in each turn, and none starves`() throws {
        /// Takes a millisecond for each read.
        final class SlowReader: Recorder {
            override func bytesReceived(_ bytes: Bytes) {
                usleep(1000)
                super.bytesReceived(bytes)
            }
        }
        let loop = Loop()
        let pairs = try (0..<100).map { _ in try pair(loop, .tcp(host: "127.0.0.1", port: 0)) }
        let readers = pairs.map { _ in SlowReader() }
        for pair in pairs {
            pair.listener.close()
            pair.client.startEvents(Recorder())
            pair.client.write([Bytes([1])])
        }
        try #require(loop.wait { pairs.allSatisfy { $0.client.pendingBytes == 0 } })
        for (pair, reader) in zip(pairs, readers) {
            pair.server.startEvents(reader)
            pair.server.moveToBackground()
        }
        var served = [0]
        try #require(
            loop.wait {
                served.append(readers.count { !$0.content.isEmpty })
                return served.last == pairs.count
            })
        #expect(zip(served, served.dropFirst()).allSatisfy { $1 - $0 <= 16 }, "\(served)")

        // An end and a reset are noticed in the background too, the reset even by a paused reader.
        pairs[1].server.pause()
        pairs[0].client.close()
        for pair in pairs.dropFirst() { pair.client.abort() }
        try #require(loop.wait { readers[0].hasEnded && readers.dropFirst().allSatisfy { $0.reason != nil } })
        pairs[0].server.close()
    }

    @Test func `a crowd in the background is served again after each rest`() throws {
        let loop = Loop()
        loop.background?.crowd = 1
        let (listener, server, client) = try pair(loop, .tcp(host: "127.0.0.1", port: 0))
        let reader = Recorder()
        server.startEvents(reader)
        server.moveToBackground()
        client.startEvents(Recorder())
        for count in 1...3 {
            client.write([Bytes([1])])
            #expect(loop.wait { reader.content.count == count })
        }
        listener.close()
        server.close()
        client.close()
    }

    @Test func `bytes for a paused peer stay pending, and the writer is told when they have drained`() throws {
        let loop = Loop()
        let (listener, server, client) = try pair(loop, .tcp(host: "127.0.0.1", port: 0))
        let here = Recorder()
        let there = Recorder()
        server.startEvents(there)
        server.pause()
        client.startEvents(here)
        let bytes = 32 << 20
        client.write([Bytes([UInt8](repeating: 1, count: bytes))])
        // The kernel takes what its buffers hold and no more.
        var before = bytes
        var hasSettled = false
        func look() {
            hasSettled = before == client.pendingBytes && before < bytes
            before = client.pendingBytes
            if !hasSettled { loop.after(.milliseconds(5), look) }
        }
        look()
        #expect(loop.wait { hasSettled })
        #expect(client.pendingBytes > 0 && here.drains == 0 && there.content.isEmpty)
        server.resume()
        #expect(loop.wait { there.content.count == bytes && here.drains == 1 })
        #expect(client.pendingBytes == 0)
        client.close()
        #expect(loop.wait { there.hasEnded })
        server.close()
        #expect(loop.wait { there.reason != nil && here.reason != nil })
        listener.close()
    }

    @Test func `a writer gets drained even for bytes that the kernel takes at once`() throws {
        let loop = Loop()
        let (listener, server, client) = try pair(loop, .tcp(host: "127.0.0.1", port: 0))
        let here = Recorder()
        let there = Recorder()
        server.startEvents(there)
        client.startEvents(here)
        for round in 1...3 {
            client.write([Bytes([1, 2, 3])])
            #expect(loop.wait { here.drains == round && there.content.count == 3 * round })
        }
        client.close()
        server.close()
        #expect(loop.wait { there.reason != nil && here.reason != nil })
        listener.close()
    }

    @Test func `an address that drops packets leaves time to dial the name's next address`() throws {
        let loop = Loop()
        let scratch = TemporaryFolder()
        var came: (any Connection)?
        let listener = try loop.listen(.tcp(host: "127.0.0.1", port: 0), ListenOptions()) { came = $0 }
        guard case .tcp(_, let port) = listener.address else {
            Issue.record("the listener has no TCP address")
            return
        }
        // A backlog with room for one connection: the kernel drops all further attempts.
        let full = try loop.shell(
            """
            exec perl -MSocket -e '$a = pack_sockaddr_in(\(port), inet_aton("127.0.0.2")); \
            socket(S, AF_INET, SOCK_STREAM, 0); bind(S, $a) && listen(S, 0) or die; \
            socket(C, AF_INET, SOCK_STREAM, 0); connect(C, $a) or die; open(F, ">$ARGV[0]"); sleep 60' \(scratch["ready"])
            """)
        #expect(loop.watch { (try? LinuxFiles().status(scratch["ready"])) != nil })
        loop.names.cacheAddresses("several.test", ["127.0.0.2", "127.0.0.1"])
        var outcome: Result<any Connection, SystemError>?
        loop.connect(.tcp(host: "several.test", port: port), timeout: .seconds(4)) { outcome = $0 }
        #expect(loop.wait { outcome != nil })
        #expect(throws: Never.self) { try outcome?.get().abort() }
        #expect(loop.wait { came != nil })
        came?.abort()
        try full.signal(SIGKILL)
        #expect(loop.end(of: full) == .signalled(SIGKILL))
        listener.close()
    }

    @Test(arguments: [false, true])
    func `a local server's answer is read although it closed with input unread`(isPaused: Bool) throws {
        let loop = Loop()
        let scratch = TemporaryFolder()
        let (listener, server, client) = try pair(loop, .unix(path: scratch["s"]))
        let here = Recorder()
        client.startEvents(here)
        if isPaused { client.pause() }
        client.write([Bytes([UInt8](repeating: 1, count: 8 << 20))])
        server.write([Bytes(utf8: "answer")])
        server.close()
        #expect(loop.wait { client.pendingBytes == 0 })
        client.resume()
        #expect(loop.wait { here.hasEnded || here.reason != nil })
        #expect(here.text == "answer" && here.reason == nil)
        client.abort()
        listener.close()
    }

    @Test func `a reset reaches a connection that is paused`() throws {
        let loop = Loop()
        let (listener, server, client) = try pair(loop, .tcp(host: "127.0.0.1", port: 0))
        let there = Recorder()
        server.startEvents(there)
        server.pause()
        client.startEvents(Recorder())
        client.abort()
        #expect(loop.wait { there.reason != nil })
        guard case .failed = there.reason else {
            Issue.record("a reset is a failure, not \(String(describing: there.reason))")
            return
        }
        listener.close()
    }

    @Test func `a paused connection keeps the bytes that arrived before its peer ended`() throws {
        let loop = Loop()
        let (listener, server, client) = try pair(loop, .tcp(host: "127.0.0.1", port: 0))
        let there = Recorder()
        server.startEvents(there)
        server.pause()
        client.startEvents(Recorder())
        client.write([Bytes(utf8: "last words")])
        client.close()
        var seen = false
        loop.after(.milliseconds(20)) { seen = true }
        #expect(loop.wait { seen } && there.content.isEmpty && there.reason == nil)
        server.resume()
        #expect(loop.wait { there.hasEnded } && there.text == "last words")
        server.close()
        #expect(loop.wait { there.reason != nil })
        listener.close()
    }

    @Test func `a dial fails when the socket file does not exist`() {
        let loop = Loop()
        let scratch = TemporaryFolder()
        var code: Int32?
        loop.connect(.unix(path: scratch["none"]), timeout: scaled(.seconds(5))) { result in
            if case .failure(let error) = result { code = error.code }
        }
        #expect(loop.wait { code == ENOENT })
    }

    @Test func `connections leave no descriptor behind`() throws {
        let loop = Loop()
        func round() throws {
            let (listener, server, client) = try pair(loop, .tcp(host: "127.0.0.1", port: 0))
            let ends = (Recorder(), Recorder())
            server.startEvents(ends.0)
            client.startEvents(ends.1)
            client.abort()
            try #require(loop.wait { ends.0.reason != nil && ends.1.reason != nil })
            listener.close()
            // Never started, never closed.
            let (other, dropped, left) = try pair(loop, .tcp(host: "127.0.0.1", port: 0))
            _ = (dropped, left)
            other.close()
        }
        try round()
        // Other tests of this process have descriptors too; a leak in each of many rounds would exceed that noise.
        let before = openDescriptors("socket:")
        for _ in 0..<50 { try round() }
        #expect(openDescriptors("socket:") < before + 40)
    }
}
