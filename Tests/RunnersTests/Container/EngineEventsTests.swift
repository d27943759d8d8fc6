import DockerJSON
import Linux
import Model
import Platform
import TestSupport
import Testing
import Text

@testable import ContainerRunning
@testable import HostNetworking

@Suite struct EngineEventsTests {
    @Test func `a network's event is reported at once, and a stream that has ended is opened again`() throws {
        let (scratch, host) = (Scratch(), TestHost(cgroups: NoCgroups()))
        let event = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\n{}\n\r\n"
        var answers: [FakeEngine.Answer] = [.nothing, .held(event)]
        let fake = try FakeEngine(host, scratch.path) { _ in answers.isEmpty ? .silence : answers.removeFirst() }
        let engine = Engine(
            socket: .unix(path: fake.socket), version: .init(1, 41), isPodman: false, sockets: host.sockets,
            time: host.time)
        let events = EngineEvents(types: ["network"], actions: ["create", "destroy"])
        var changes = 0
        let isReported = host.linux.loop.run(
            until: {
                events.followEvents(of: engine) { changes += 1 }
                return changes > 0
            }, limit: scaled(Duration.seconds(10)))
        events.stopFollowing()
        #expect(isReported && changes == 1)
        #expect(fake.asked("GET /v1.41/events").count == 2 && fake.requests[0].line.contains("destroy"))
    }
}
