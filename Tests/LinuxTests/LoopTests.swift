import Bytes
import Linux
import Model
import Platform
import TestSupport
import Testing

@Suite(.serialized) struct LoopTests {
    @Test func `a timer never runs in the turn that set it`() {
        let loop = Loop()
        var (runs, turns) = (0, 0)
        func repeatAtOnce() {
            #expect(turns == runs)
            runs += 1
            loop.atEndOfTurn { turns += 1 }
            if runs < 5 { loop.after(.zero, repeatAtOnce) }
        }
        loop.after(.zero, repeatAtOnce)
        #expect(loop.wait { turns == 5 })
    }

    @Test func `timers run in the order of their deadlines, and a cancelled one does not run`() {
        let loop = Loop()
        var seen: [Int] = []
        loop.after(.milliseconds(5)) { seen.append(2) }
        loop.after(.zero) { seen.append(1) }
        loop.after(.milliseconds(2)) { seen.append(9) }.cancel()
        #expect(loop.wait { seen.count == 2 })
        #expect(seen == [1, 2])
    }

    @Test func `a serial worker runs its work and delivers the results in order`() {
        let loop = Loop()
        let worker = loop.makeSerial("test", bound: 100)
        var seen: [Int] = []
        for each in 0..<100 { worker.submit({ each }) { seen.append($0) } }
        var finished = false
        worker.finishThread { finished = true }
        #expect(loop.wait { finished })
        #expect(seen == Array(0..<100))
        #expect(worker.pending == 0)
    }

    @Test func `a job's result is delivered before the end of its turn`() {
        let loop = Loop()
        var seen: [String] = []
        loop.job({ 42 }) { answer in
            loop.atEndOfTurn { seen.append("end") }
            seen.append("\(answer)")
        }
        #expect(loop.wait { seen.count == 2 })
        #expect(seen == ["42", "end"])
    }

    final class Echo: ConnectionEvents {
        let connection: any Connection
        let echoes: Bool
        var count = 0
        var reason: CloseReason?
        init(_ connection: any Connection, echoes: Bool) {
            self.connection = connection
            self.echoes = echoes
        }
        func bytesReceived(_ bytes: Bytes) {
            count += bytes.count
            if echoes { connection.write([bytes]) }
        }
        func receivedEnd() { connection.close() }
        func writesDrained() {}
        func connectionClosed(_ reason: CloseReason) { self.reason = reason }
    }

    @Test func `a megabyte comes back over TCP and both ends close`() throws {
        let loop = Loop()
        var server: Echo?
        var client: Echo?
        let listener = try loop.listen(.tcp(host: "127.0.0.1", port: 0), ListenOptions()) {
            server = Echo($0, echoes: true)
            $0.startEvents(server!)
        }
        loop.connect(listener.address, timeout: scaled(.seconds(5))) { result in
            guard case .success(let connection) = result else { return }
            client = Echo(connection, echoes: false)
            connection.startEvents(client!)
            connection.write([Bytes([UInt8](repeating: 7, count: 1 << 20))])
            connection.endWriting()
        }
        #expect(loop.wait { server?.reason != nil && client?.reason != nil })
        #expect(client?.count == 1 << 20)
        listener.close()
    }

    @Test(arguments: [("exit 3", Platform.ExitStatus.exited(3)), ("kill -9 $$", .signalled(9)), ("true", .exited(0))])
    func `a program's exit code or signal is reported`(script: String, expected: Platform.ExitStatus) throws {
        let loop = Loop()
        let process = try loop.spawn(
            SpawnRequest(program: "/bin/sh", arguments: ["sh", "-c", script], environment: []))
        var status: Platform.ExitStatus?
        process.onExit { status = $0 }
        #expect(loop.wait { status != nil })
        #expect(status == expected)
    }

    @Test func `spawning a missing program throws`() {
        let loop = Loop()
        #expect(throws: SystemError.self) {
            try loop.spawn(SpawnRequest(program: "/nowhere", arguments: ["x"], environment: []))
        }
    }
}
