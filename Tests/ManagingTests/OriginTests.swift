import Bytes
import Meanings
import Model
import Platform
import Store
import TestSupport
import Testing
import Transport
import Wire

@testable import Managing
@testable import Node

@Suite struct OriginTests {
    private static let change = Operation.noteBackup(NoteBackup(.stored, index: Index(1)))

    /// A client without credentials, a monitor without credentials, and root on the monitor socket.
    private func restrictedClients() -> [TestChannelEnd] {
        [(false, false), (true, false), (true, true)].map { isMonitor, hasCredentials in
            let client = TestChannelEnd()
            client.socket = isMonitor ? .monitor : .control
            if !hasCredentials { client.user = nil }
            return client
        }
    }

    @Test func `a manager refuses a change from a monitor or without credentials`() throws {
        let bench = try ManagerBench()
        for client in restrictedClients() {
            bench.receive(Request { $0.operation = Self.change }, from: client)
            #expect(client.last(.reply, Reply.self)?.failure?.code == .denied)
        }
    }

    @Test func `a daemon shows its status only to a connection with credentials`() throws {
        let bench = try ManagerBench()
        let router = FrameRouter(daemon: bench.makeDaemon())
        for client in restrictedClients() + [TestChannelEnd()] {
            let body = Request { $0.operation = .getStatus(GetStatus()) }.encodedForWiping()
            router.routeFrame(FramedMessage(type: .request, stream: 1, flags: .end, body: body), from: client)
            let reply = try #require(client.last(.reply, Reply.self))
            #expect(reply.failure?.code == (client.user == nil ? .denied : nil))
        }
    }

    @Test func `streams to tasks are refused to a monitor and without credentials`() throws {
        let bench = try ManagerBench()
        for type in [FrameType.execStart, .logsStart, .getUsage] {
            for client in restrictedClients() {
                bench.receive(type, stream: 1, from: client, GetUsage())
                bench.receive(.logsEnd, stream: 3, flags: .end, from: client, LogsEnd())
                #expect(client.last(.failure, Failure.self)?.code == .denied)
                #expect(client.sent.count == 1 && client.closed.isEmpty)
            }
        }
    }

    @Test func `the daemon's own request is served, and audited like root's`() throws {
        let bench = try ManagerBench()
        var answers: [Failure?] = []
        bench.manager.submitRequest(Self.change, within: scaled(.seconds(20))) { answers.append($0) }
        try #require(bench.wait { !answers.isEmpty })
        #expect(answers == [nil])
        for uid: UInt32 in [0, 1000] {
            let client = TestChannelEnd()
            client.user = Credentials(uid: uid, gid: uid, pid: 1)
            bench.receive(Request { $0.operation = Self.change }, from: client)
            try #require(bench.wait { client.count(.reply) == 1 })
        }
        let records = try bench.manager.store.readAudit(ReadAudit()).records.filter { $0.action == "backup.store" }
        #expect(records.map { $0.actor == records.first?.actor } == [true, true, false])
    }
}
