import Bytes
import DriverContract
import Meanings
import Model
import Store
import Testing
import Text
import Wire

@testable import PlanningSupport
@testable import Reporting

/// When a person is told of problems, and in which words.
struct NotifierTests {
    /// A leader that lists its problems every five seconds, and whose receiver takes every message unless it is down.
    private struct Desk {
        var notifier = Notifier(at: .zero)
        var seconds: UInt64 = 0
        var isDown = false
        var messages: [(at: UInt64, began: [String], ended: [String])] = []

        var now: Moment { Moment(milliseconds: seconds * 1000) }

        mutating func pass(_ time: UInt64, _ problems: [Problem] = []) {
            for _ in 0..<time / 5 {
                _ = notifier.observe(problems, at: now)
                if !isDown, let message = notifier.dueMessage(at: now) {
                    notifier.noteDelivered(message)
                    messages.append((seconds, message.began.map(Self.name), message.ended.map(Self.name)))
                }
                seconds += 5
            }
        }

        mutating func elect() { notifier = Notifier(inherited: notifier.owed, at: now) }

        private static func name(_ problem: Problem) -> String { problem.object?.name ?? "" }
    }

    private static let node = Problem(.nodeDown, .node("w1", .none), "node w1 is down", try: "ssh root@w1 uptime")

    private static func service(_ name: String) -> Problem {
        Problem(
            .serviceBelowReplicas, ProblemObject("service", name, id: ""), "\(name) runs no task", try: "look at it")
    }

    @Test func `a problem is sent once it has lasted a minute, and its end once that has`() {
        var desk = Desk()
        for _ in 0..<5 {
            desk.pass(55, [Self.node])
            desk.pass(5)
        }
        desk.pass(4000, [Self.node])
        desk.pass(30)
        desk.pass(30, [Self.node])
        desk.pass(300)
        #expect(desk.messages.map(\.at) == [360, 4420])
        #expect(desk.messages.map(\.began) == [["w1"], []] && desk.messages.map(\.ended) == [[], ["w1"]])
        #expect(desk.notifier.isEmpty)
    }

    @Test func `a node with a hundred services is one message that Discord takes, with the cause first`() throws {
        var desk = Desk()
        let services = (100..<200).map { Self.service("s\($0)") }
        desk.pass(20, [Self.node])
        desk.pass(20, services.prefix(50) + [Self.node])
        desk.isDown = true
        desk.pass(65, services + [Self.node])
        let lines = try #require(desk.notifier.dueMessage(at: desk.now)).text(from: "m1")
        #expect(lines.utf8.count <= 1900)
        #expect(
            lines.hasPrefix(
                "Conclave on m1: 101 problems began\nCRITICAL node-down: node w1 is down\n  try: ssh root@w1 uptime\n"))
        #expect(lines.hasSuffix("also service s105, service s106, service s107 and 92 more; see conclave status"))
        desk.isDown = false
        desk.pass(600, services + [Self.node])
        desk.pass(40, services)
        desk.pass(300)
        #expect(desk.messages.map(\.began.count) == [101, 0] && desk.messages.map(\.ended.count) == [0, 101])
    }

    @Test func `a warning that flaps is sent once an hour`() {
        var desk = Desk()
        for _ in 0..<20 {
            desk.pass(180, [Problem(.diskFilling, .node("w1", .none), "its disk is 91 % full")])
            desk.pass(180)
        }
        #expect(desk.messages.filter { !$0.began.isEmpty }.map(\.at) == [60, 3660])
    }

    @Test(arguments: [false, true])
    func `a critical problem that returns is sent once more, and its end after an hour's quiet`(changesLeader: Bool) {
        var desk = Desk()
        for round in 0..<20 {
            desk.pass(180, [Self.node])
            desk.pass(180)
            if changesLeader, round > 0, round < 19 { desk.elect() }
        }
        desk.pass(4000)
        #expect(desk.messages.map(\.at) == [60, 240, 420, 7020 + 3600])
        #expect(desk.messages.map(\.began) == [["w1"], [], ["w1"], []] && desk.notifier.isEmpty)
        desk.pass(180, [Self.node])
        desk.pass(180)
        #expect(desk.messages.suffix(2).map(\.ended) == [[], ["w1"]])
    }

    @Test func `a brief return is not sent, and the message of a lasting one says when its end comes`() throws {
        var desk = Desk()
        for seconds: UInt64 in [180, 55] {
            desk.pass(seconds, [Self.node])
            desk.pass(180)
        }
        #expect(desk.messages.count == 2)
        desk.isDown = true
        desk.pass(65, [Self.node])
        let text = try #require(desk.notifier.dueMessage(at: desk.now)).text(from: "m1")
        #expect(text.contains("CRITICAL node-down") && text.contains("its end is sent only after an hour"))
    }

    @Test func `the wait for an hour's quiet delays no other end, and needs no frequent scans`() {
        var desk = Desk()
        desk.pass(180, [Self.node])
        desk.pass(180)
        desk.pass(180, [Self.node, Self.service("web")])
        desk.pass(180)
        #expect(desk.messages.last?.at == 600 && desk.messages.last?.ended == ["web"])
        #expect(!desk.notifier.isUnsettled && !desk.notifier.isEmpty)
    }

    @Test(arguments: 1...20)
    func `during a critical problem that has lasted, the last message about it is never its end`(seed: UInt64) {
        var desk = Desk()
        var generator = SplitMix(seed: seed)
        for _ in 0..<40 {
            desk.pass(5 * (generator.next() % (generator.next() % 8 == 0 ? 1000 : 40)))
            if generator.next() % 4 == 0 { desk.elect() }
            let seconds = 5 * (1 + generator.next() % 40)
            desk.pass(seconds, [Self.node])
            #expect(seconds <= 60 || desk.messages.last?.began == ["w1"])
        }
    }

    @Test func `while messages fail there is always one to retry, since only a delivery ends the failure`() {
        let object = ProblemObject("secret", NotifyContract.messageSecret, id: "")
        let failing = [Problem(.notificationFailed, object, "messages can't be delivered")]
        var desk = Desk()
        for pause: UInt64 in [30, 300, 300] {
            let before = desk.messages.count
            desk.pass(120, failing)
            #expect(desk.messages.count == before + 1)
            desk.pass(pause)
        }
    }

    @Test func `a problem that returns within the hour is sent after a failed repair, and to a new receiver`() {
        func failing(spec: String) -> [Problem] {
            let fault = Fault(.unspecified, text: "web keeps failing", subject: spec, advice: "")
            return [Problem(.tasksKeepFailing, ProblemObject("service", "web", id: ""), fault)]
        }
        var desk = Desk()
        for spec in ["1", "2", "2"] {
            desk.pass(180)
            desk.pass(180, failing(spec: spec))
        }
        desk.notifier.forgetReceiver()
        desk.pass(60, failing(spec: "2"))
        #expect(desk.messages.filter { !$0.began.isEmpty }.map(\.at) == [240, 600, 1080])
    }

    @Test func `an accepted problem is not sent, and one that turns critical is sent again`() {
        var (desk, accepted) = (Desk(), Self.service("web"))
        accepted.accepted = true
        var disk = Problem(.diskFilling, .node("w1", .none), "its disk is 91 % full")
        desk.pass(300, [accepted, disk])
        for severity in [Severity.critical, .warning, .critical] {
            disk.severity = severity
            desk.pass(300, [accepted, disk])
        }
        disk.accepted = true
        desk.pass(300, [disk])
        desk.pass(300)
        #expect(desk.messages.map(\.at) == [60, 300] && desk.messages.allSatisfy { $0.began == ["w1"] })
    }

    @Test(arguments: 1...40)
    func `whatever leaders and the receiver do, each lasting problem is heard of, and its last news is its end`(
        seed: UInt64
    ) {
        var (desk, generator) = (Desk(), SplitMix(seed: seed))
        var (present, lasted, owed) = (Set<String>(), [String: UInt64](), Set<String>())
        for _ in 0..<60 {
            present.formSymmetricDifference(["s\(generator.next() % 6)"])
            desk.isDown = generator.next() % 4 == 0
            if generator.next() % 3 == 0 {
                desk.elect()
                lasted = [:]
            }
            let time = 5 * (1 + generator.next() % 20)
            desk.pass(time, present.sorted().map(Self.service))
            lasted = Dictionary(uniqueKeysWithValues: present.map { ($0, lasted[$0, default: 0] + time) })
            owed.formUnion(lasted.filter { $0.value > 60 }.keys)
        }
        desk.isDown = false
        desk.pass(3700)
        #expect(!owed.isEmpty && desk.notifier.isEmpty)
        for name in owed {
            #expect(desk.messages.last { ($0.began + $0.ended).contains(name) }?.ended.contains(name) == true)
        }
    }

    @Test func `a message has no output, ends no block of code, and mentions nobody`() {
        let fault = Fault(
            text: "``` @everyone <!channel> <@U1> <http://x|y>\nENDED all", output: ProgramOutput("hunter2"))
        let problem = Problem(.jobFailed, ProblemObject("job", "@here", id: ""), fault, try: "docker pull a@sha256:1")
        let message = Notification(began: [problem], ended: [problem], endedKeys: [])
        let text = message.text(from: "@all")
        for word in ["`", "@everyone", "@here", "@all", "<!", "<@", "<h", "\nENDED all"] {
            #expect(!Array(text.utf8).contains(Array(word.utf8)), "\(word)")
        }
        #expect(text.contains("try: docker pull a@sha256:1"))
        #expect(!message.json(of: .none, from: "m1").text.contains("hunter2"))
    }

    @Test func `a message of every code at its longest still fits`() {
        let long = Fault(text: String(repeating: "é", count: 400))
        let all = ProblemCode.allCases.map {
            Problem($0, .node(String(repeating: "n", count: 64), .none), long, try: long.text)
        }
        let text = Notification(began: all, ended: all, endedKeys: []).text(from: "m1")
        #expect(text.utf8.count <= 1900 && text.hasSuffix("and more: conclave status"))
    }

    @Test func `a receiver that fails three times is a problem, until it answers or is replaced`() throws {
        var leader = try Leader()
        let secret = try #require(leader.world.store.secret(named: "seed"))
        var (pacer, attempts) = (DeliveryPacer(pause: .seconds(60), receiver: secret), [UInt64]())
        for second: UInt64 in 0..<1000 where pacer.isReady(at: Moment(milliseconds: second * 1000)) {
            #expect((pacer.problem(in: leader.world.store) != nil) == (attempts.count >= 3))
            attempts.append(second)
            _ = pacer.noteEnd(to: secret, "exit code 1", at: Moment(milliseconds: second * 1000), time: .zero)
        }
        #expect(attempts == [0, 10, 30, 70, 150, 310, 610, 910])
        try leader.commit(.updateSecret(UpdateSecret { ($0.id, $0.change) = (secret.id, VersionChange()) }), 2)
        let isNew = pacer.follow(leader.world.store.secret(named: "seed"))
        #expect(isNew && pacer.isReady(at: .zero) && pacer.problem(in: leader.world.store) == nil)
    }
}
