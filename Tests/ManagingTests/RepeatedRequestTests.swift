import Bytes
import Linux
import Model
import Testing
import Transport
import Wire

@testable import Managing
@testable import Store

/// A repeated request, as after a change of leader, gets its first answer, whatever has changed since (S5).
@Suite struct RepeatedRequestTests {
    /// One request, the operations that set it up, and the operations that run before it is repeated.
    struct Story: CustomTestStringConvertible, Sendable {
        var testDescription: String
        var before: [Operation] = []
        var asked: Operation
        var after: [Operation] = []
    }

    static let stories = [
        Story(testDescription: "remove a secret", before: [.make(secret: "s")], asked: .deleteSecret(.named("s"))),
        Story(testDescription: "remove a config", before: [.makeConfig("c")], asked: .deleteConfig(.named("c"))),
        Story(
            testDescription: "remove a service", before: [.make(service: "web")], asked: .deleteService(.named("web"))),
        Story(testDescription: "remove a node", asked: .removeNode("w1")),
        Story(
            testDescription: "a new value of a secret that is gone", before: [.make(secret: "s")],
            asked: .replaceValue(of: "s"), after: [.deleteSecret(.named("s"))]),
        Story(
            testDescription: "unlabel a secret", before: [.make(secret: "s")], asked: .unlabel(secret: "s")),
        Story(
            testDescription: "scale a service that is gone", before: [.make(service: "web")],
            asked: .scale("web", to: 2),
            after: [.deleteService(.named("web"))]),
        Story(
            testDescription: "update a service that is gone", before: [.make(service: "web")], asked: .update("web"),
            after: [.deleteService(.named("web"))]),
        Story(
            testDescription: "create a service whose secret is gone", before: [.make(secret: "s")],
            asked: .make(service: "web", secret: "s"),
            after: [.deleteService(.named("web")), .deleteSecret(.named("s"))]),
        Story(
            testDescription: "unlabel a node", before: [.label(node: "w1", remove: false)],
            asked: .label(node: "w1", remove: true)),
        Story(
            testDescription: "change a node that is gone", asked: .label(node: "w1", remove: false),
            after: [.removeNode("w1")]),
    ]

    @Test(arguments: stories)
    func `a repeated request gets its first answer`(_ story: Story) throws {
        let bench = try ManagerBench()
        _ = try bench.worker()
        for operation in story.before { #expect(try bench.ask(operation).failure == nil) }
        let first = try bench.ask(story.asked, id: 1)
        #expect(first.failure == nil)
        for operation in story.after { #expect(try bench.ask(operation).failure == nil) }
        let again = try bench.ask(story.asked, id: 1)
        #expect(again.encoded() == first.encoded(), "\(again.failure?.message ?? "")")
    }

    @Test func `a repeated token rotation rotates once and shows a token again`() throws {
        let bench = try ManagerBench()
        var rotate = GetJoinToken()
        rotate.role = .worker
        rotate.rotate = true
        let index = bench.manager.store.index
        let replies = try (1...2).map { _ in try bench.ask(.getJoinToken(rotate), id: 1) }
        for reply in replies {
            guard case .token? = reply.result else {
                Issue.record("there is no token: \(reply.failure?.message ?? "")")
                return
            }
        }
        // The second time nothing is proposed.
        #expect(bench.manager.store.index == index.next)
    }

    @Test func `a used ID is refused for a different request, even one whose object does not exist`() throws {
        let bench = try ManagerBench()
        _ = try bench.ask(.make(secret: "s"), id: 1)
        let other = try bench.ask(.deleteSecret(.named("none")), id: 1)
        #expect(other.failure?.code == .conflict)
        #expect(other.failure?.message.hasSuffix("was used for something else") == true)
    }

    @Test func `a request forwarded by a manager without the cluster's keys is recognised again`() throws {
        let bench = try ManagerBench()
        var request = Request()
        request.id = RequestID(high: 1, low: 1)
        request.actor = Actor()
        request.actor?.kind = .local
        request.known = bench.manager.store.index
        request.operation = .make(secret: "s")
        let joined = TestChannelEnd(NodeID(high: 9, low: 1))
        joined.role = .manager
        bench.receive(request, from: joined)
        try #require(bench.wait { joined.count(.reply) > 0 })
        let first = try #require(joined.last(.reply, Reply.self))
        #expect(first.failure == nil)
        #expect(try bench.ask(.make(secret: "s"), id: 1).encoded() == first.encoded())
    }

    @Test func `a request of a kind that only newer clients know is refused`() throws {
        #expect(try ManagerBench().ask(nil).failure?.code == .unimplemented)
    }

    @Test func `a request that may have been forgotten is not executed, but a new request is`() throws {
        let bench = try ManagerBench()
        _ = try bench.ask(.make(secret: "s"))
        bench.manager.member.store.requests.forgotten = bench.manager.store.index
        let old = try bench.ask(.deleteSecret(.named("none")), id: 7, known: Index(1))
        #expect(old.failure?.code == .unknownOutcome)
        #expect(try bench.ask(.deleteSecret(.named("s"))).failure == nil)
    }

    @Test func `a request that is pending when the manager stops gets an unknown outcome`() throws {
        let client = TestChannelEnd()
        do {
            let bench = try ManagerBench()
            _ = try bench.worker()
            var request = Request()
            request.id = RequestID(high: 2, low: 1)
            request.operation = .label(node: "w1", remove: false)
            bench.receive(request, from: client)
            // The manager stops with the bench.
        }
        #expect(client.last(.reply, Reply.self)?.failure?.code == .unknownOutcome)
    }
}

extension ManagerBench {
    /// Sends a request as a client of the control socket, and waits for the answer.
    ///
    /// - Parameter id: the request's ID; `nil`: a random ID.
    fileprivate func ask(_ operation: Operation?, id: UInt64? = nil, known: Index = .zero) throws -> Reply {
        var generator = linux.makeGenerator()
        var request = Request()
        request.id = id.map { RequestID(high: 1, low: $0) } ?? RequestID(random: &generator)
        request.known = known
        request.operation = operation
        let channelEnd = TestChannelEnd()
        receive(request, from: channelEnd)
        try #require(wait { channelEnd.count(.reply) > 0 })
        return try #require(channelEnd.last(.reply))
    }
}

extension DeleteObject {
    fileprivate static func named(_ reference: String) -> DeleteObject {
        var delete = DeleteObject()
        delete.reference = reference
        return delete
    }
}

extension Operation {
    private static var value: SecretBox { SecretBox(SecretBytes(copying: Bytes(utf8: "hunter2"))) }
    private static var labels: StringMap {
        var labels = StringMap()
        labels["zone"] = "a"
        return labels
    }

    fileprivate static func make(secret name: String) -> Operation {
        var put = PutSecret()
        put.spec = SecretSpec()
        put.spec?.name = name
        put.spec?.labels = labels
        put.value = value
        return .putSecret(put)
    }

    fileprivate static func replaceValue(of name: String) -> Operation {
        var replace = ReplaceSecret()
        replace.reference = name
        replace.value = value
        return .replaceSecret(replace)
    }

    fileprivate static func unlabel(secret name: String) -> Operation {
        var replace = ReplaceSecret()
        replace.reference = name
        replace.labelsRemoved = ["zone"]
        return .replaceSecret(replace)
    }

    fileprivate static func makeConfig(_ name: String) -> Operation {
        var put = PutConfig()
        put.spec = ConfigSpec()
        put.spec?.name = name
        put.data = Bytes(utf8: "x")
        return .putConfig(put)
    }

    private static func spec(_ name: String, _ secret: String?, replicas: UInt64 = 0) -> ServiceSpec {
        var program = ProgramSpec()
        program.command = ["/bin/sleep", "1"]
        program.secrets =
            secret.map { name in
                var reference = SecretReference()
                reference.secretName = name
                reference.target = FileTarget()
                reference.target?.name = name
                return [reference]
            } ?? []
        var spec = ServiceSpec()
        spec.name = name
        spec.task = TaskSpec()
        spec.task?.program = program
        spec.replicated = ReplicatedMode()
        spec.replicated?.replicas = replicas
        return spec
    }

    fileprivate static func make(service name: String, secret: String? = nil) -> Operation {
        var put = PutService()
        put.spec = spec(name, secret)
        return .putService(put)
    }

    fileprivate static func update(_ name: String) -> Operation {
        var replace = ReplaceService()
        replace.reference = name
        replace.spec = spec(name, nil, replicas: 1)
        return .replaceService(replace)
    }

    fileprivate static func scale(_ name: String, to replicas: UInt64) -> Operation {
        var replace = ReplaceService()
        replace.reference = name
        replace.replicas = replicas
        return .replaceService(replace)
    }

    fileprivate static func label(node name: String, remove: Bool) -> Operation {
        var change = ChangeNode()
        change.reference = name
        if remove { change.labelsRemoved = ["zone"] } else { change.labelsAdded = labels }
        return .changeNode(change)
    }

    fileprivate static func removeNode(_ name: String) -> Operation {
        var delete = DeleteNode()
        delete.reference = name
        delete.force = true
        return .deleteNode(delete)
    }
}
