import Bytes
import Model
import Testing
import Wire

@testable import Store
@testable import StoreSupport

@Suite struct CommandTests {
    @Test(arguments: [
        ".", "-", "_", ".name", "name.", "-name", "name-", "_name", "name_", "/a", "a/", "a/b", "..", "../a", "a/..",
        "withexclamation!", "with space", "with\nnewline", "with@splat", "with:colon", "with;semicolon", "snowman☃",
        String(repeating: "a", count: 65),
    ])
    func `a secret name that Swarm forbids is refused`(name: String) {
        var fixture = StoreFixture()
        #expect(fixture.secret(name).failure?.message.hasPrefix("invalid name, only 64") == true)
    }

    @Test(arguments: [
        "0", "a", "A", "name-with--dashes", "name.with..dots", "name_with__underscores", "name.with-all_special",
        String(repeating: "a", count: 64),
    ])
    func `a valid secret name is accepted`(name: String) {
        var fixture = StoreFixture()
        #expect(fixture.secret(name).failure == nil)
    }

    @Test func `names are unique without regard to case`() {
        var fixture = StoreFixture()
        #expect(fixture.secret("db").version == 1)
        let outcome = fixture.secret("DB")
        #expect(outcome.failure == Failure(.conflict, "secret DB already exists").because(.nameTaken))
        #expect(fixture.config("db").failure == nil)
        #expect(fixture.service(fixture.spec("web")).failure == nil)
        #expect(
            fixture.service(fixture.spec("WEB")).failure?.message
                == "name conflicts with an existing object: service web already exists")
    }

    @Test func `sizes have a lower and an upper bound`() {
        var fixture = StoreFixture()
        #expect(fixture.secret("a", sealed: Bytes()).failure?.code == .invalid)
        #expect(fixture.config("none", bytes: 0).failure?.code == .invalid)
        #expect(fixture.config("most", bytes: 1_023_999).failure == nil)
        #expect(
            fixture.config("more", bytes: 1_024_000).failure?.message
                == "config data must be larger than 0 and less than 1024000 bytes")
    }

    @Test func `versions count up, and the last ten and the pinned ones are kept`() throws {
        var fixture = StoreFixture()
        _ = fixture.secret("db")
        _ = fixture.service(fixture.spec("web", [fixture.reference("db", version: 1)]))
        var update = UpdateSecret()
        update.id = try fixture.store.findSecret("db").id
        for _ in 0..<12 { fixture.run(.updateSecret(update), sealed: [9]) }
        #expect(try fixture.store.findSecret("db").versions.map(\.number) == [1] + Array(4...13))
        #expect(fixture.run(.updateSecret(update)).failure?.code == .invalid)
    }

    @Test func `a stale revision is a conflict that says why`() throws {
        var fixture = StoreFixture()
        _ = fixture.secret("db")
        let secret = try fixture.store.findSecret("db")
        var update = UpdateSecret()
        update.id = secret.id
        update.expected = secret.meta?.specRevision ?? .zero
        #expect(fixture.run(.updateSecret(update), sealed: [2]).version == 2)
        let failure = fixture.run(.updateSecret(update), sealed: [3]).failure
        #expect(failure?.code == .conflict)
        #expect(failure?.message == "secret \"db\" was not changed")
        #expect(failure?.why == "it is at revision 3; you read revision 2")
    }

    @Test func `a secret in use can't be removed, and the users are named in order`() {
        var fixture = StoreFixture()
        _ = fixture.secret("db")
        _ = fixture.service(fixture.spec("web", [fixture.reference("db")]))
        #expect(
            fixture.removeSecret("db").failure
                == Failure(.conflict, "secret 'db' is in use by the following service: web").because(.inUse))
        _ = fixture.service(fixture.spec("app", [fixture.reference("db")]))
        #expect(
            fixture.removeSecret("db").failure?.message == "secret 'db' is in use by the following services: app, web")
    }

    @Test func `a task of a removed service uses its secret until it has ended`() throws {
        var fixture = StoreFixture()
        _ = fixture.secret("db")
        _ = fixture.service(fixture.spec("web", [fixture.reference("db")]))
        let id = try fixture.task(of: "web")
        #expect(fixture.store.tasks(on: NodeID(high: 1, low: 0)).map(\.id) == [id])
        #expect(fixture.removeService("web").failure == nil)
        #expect(fixture.removeSecret("db").failure?.message == "secret 'db' is in use by the following service: web")
        #expect(
            fixture.removeSecret("db").failure?.why.contains(
                "was removed, is being stopped, and has until 1970-01-01T00:16:55") == true)
        for _ in 0..<10 { _ = fixture.removeSecret("db") }
        #expect(fixture.removeSecret("db").failure?.why.hasSuffix("node m1 has not reported its end") == true)
        fixture.change { change in
            change.id = id
            change.status = TaskStatus { $0.state = .shutdown }
        }
        #expect(fixture.store.task(id) == nil)
        #expect(fixture.removeSecret("db").failure == nil)
    }

    @Test(arguments: [TaskState.complete, .failed, .rejected, .shutdown])
    func `an ended task's desired state becomes shutdown`(state: TaskState) throws {
        var fixture = StoreFixture()
        _ = fixture.service(fixture.spec("web"))
        let id = try fixture.task(of: "web")
        #expect(fixture.store.task(id)?.desired == .running)
        fixture.change { change in
            change.id = id
            change.status = TaskStatus { $0.state = state }
        }
        #expect(fixture.store.task(id)?.desired == .shutdown)
    }

    @Test func `a secret that only a previous spec names can be removed, and that spec is then refused`() throws {
        var fixture = StoreFixture()
        _ = fixture.secret("db")
        let old = fixture.spec("web", [fixture.reference("db")])
        _ = fixture.service(old)
        #expect(fixture.update("web", fixture.spec("web")).failure == nil)
        #expect(fixture.removeSecret("db").failure == nil)
        #expect(try fixture.store.findService("web").previousUnusable)
        #expect(fixture.update("web", old).failure == Failure(.notFound, "secret not found: db"))
    }

    @Test(arguments: [
        "/", "../../etc/x", "/etc/x", "a/../b", "..data/x", "/run/secrets", "/run/secrets/", "", "/run/configs/x", "x/",
        "a\u{0}b",
    ])
    func `a target outside of its directory is refused`(target: String) {
        var fixture = StoreFixture()
        _ = fixture.secret("db")
        #expect(
            fixture.service(fixture.spec("web", [fixture.reference("db", target: target)])).failure?.code == .invalid)
    }

    @Test func `targets are normalised before they are compared`() throws {
        var fixture = StoreFixture()
        _ = fixture.secret("a")
        _ = fixture.secret("b")
        #expect(
            fixture.service(
                fixture.spec(
                    "web", [fixture.reference("a", target: "x"), fixture.reference("b", target: "/run/secrets/./x")])
            ).failure?.message == "secret references 'a' and 'b' have a conflicting target: 'x'")
        #expect(
            fixture.service(
                fixture.spec("web", [fixture.reference("a", target: "x/y"), fixture.reference("b", target: "x")])
            ).failure?.code == .invalid)
        #expect(fixture.service(fixture.spec("web", [fixture.reference("a", target: ".//sub/./f")])).failure == nil)
        let service = try fixture.store.findService("web")
        #expect(service.spec?.task?.program?.secrets.first?.target?.name == "sub/f")
    }

    @Test func `all missing references are named`() {
        var fixture = StoreFixture()
        #expect(
            fixture.service(fixture.spec("web", [fixture.reference("x"), fixture.reference("y")])).failure?.message
                == "secrets not found: x, y")
    }

    @Test func `a service is neither renamed nor updated from a stale revision`() throws {
        var fixture = StoreFixture()
        _ = fixture.service(fixture.spec("web"))
        #expect(fixture.update("web", fixture.spec("app")).failure?.message == "renaming services is not supported")
        #expect(fixture.update("web", fixture.spec("web", replicas: 2), expected: Index(1)).failure?.code == .conflict)
        #expect(fixture.update("web", fixture.spec("web", replicas: 2), expected: Index(2)).failure == nil)
    }

    @Test func `member IDs are never reused, and only a manager that holds the keys may vote`() {
        var fixture = StoreFixture()
        var add = AddNode()
        for number in 2...3 as ClosedRange<UInt64> {
            add.node = Node {
                $0.id = NodeID(high: number, low: 0)
                $0.role = .manager
                $0.key = Bytes([UInt8](repeating: UInt8(number), count: 32))
            }
            #expect(fixture.run(.addNode(add)).member == MemberID(number))
        }
        let remove = RemoveNode { $0.id = NodeID(high: 3, low: 0) }
        #expect(fixture.run(.removeNode(remove)).failure == nil)
        add.node?.id = NodeID(high: 4, low: 0)
        #expect(fixture.run(.addNode(add)).member == MemberID(4))
        var approve = ApproveMember()
        approve.id = NodeID(high: 4, low: 0)
        approve.commitment = Bytes([UInt8](repeating: 8, count: 32))
        #expect(fixture.run(.approveMember(approve)).failure?.code == .denied)
        approve.commitment = Bytes([UInt8](repeating: 7, count: 32))
        #expect(fixture.run(.approveMember(approve)).failure == nil)
    }

    @Test func `a member of consensus is not removed`() {
        var fixture = StoreFixture()
        let remove = RemoveNode {
            $0.id = NodeID(high: 1, low: 0)
            $0.force = true
        }
        #expect(fixture.run(.removeNode(remove)).failure?.code == .conflict)
    }

    @Test func `an ID prefix finds one secret, and an ambiguous prefix is refused`() throws {
        var fixture = StoreFixture()
        _ = fixture.secret("a")
        let id = try fixture.store.findSecret("A").id
        #expect(try fixture.store.findSecret(id.short).id == id)
        _ = fixture.secret("b")
        let ids = "one of these IDs: \(id), \(try fixture.store.findSecret("b").id)"
        #expect(throws: Failure(.invalid, "secret \(id.short) is ambiguous (2 matches found)", try: ids)) {
            try fixture.store.findSecret(id.short)
        }
        #expect(throws: Failure(.notFound, "secret nope not found").because(.noSuchObject)) {
            try fixture.store.findSecret("nope")
        }
    }
}
