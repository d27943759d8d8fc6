import Bytes
import Model
import Testing
import Wire

@testable import Store

@Suite struct TemplateTests {
    /// The secrets `db` and `other`, and `url`, a template that names `db`.
    private static func filledHand() -> Hand {
        var hand = Hand()
        hand.run(.raiseLevel(RaiseLevel { $0.level = FeatureLevel.consumers }))
        let envelope = ValueEnvelope { $0.template = TemplateNames { $0.secrets = ["db"] } }
        _ = [hand.secret("db"), hand.secret("other"), hand.secret("url", sealed: envelope.encoded())]
        return hand
    }

    @Test func `a template that restarts its task fixes only the versions that it names`() throws {
        var hand = Self.filledHand()
        var references = ["db", "other", "url"].map { hand.reference($0) }
        references[2].reaction = Reaction { $0.restart = true }
        _ = hand.service(hand.spec("web", references))
        let id = try hand.task(of: "web")
        let task = try #require(hand.store.task(id))
        #expect(task.frozen.map(\.secretID) == [references[0].secretID, references[2].secretID])
        #expect(hand.store.unnotifiedTasks(of: .secret(references[0].secretID)).isEmpty)
        let assigned = hand.store.assignedVersions(hand.store.versions(for: task), of: task).versions
        #expect(assigned.map(\.isTemplate) == [false, false, true] && assigned[2].named == [0])
    }

    @Test func `a node of an earlier release gets no template`() throws {
        var hand = Self.filledHand()
        _ = hand.service(hand.spec("web", [hand.reference("db"), hand.reference("url")]))
        let id = try hand.task(of: "web")
        let task = try #require(hand.store.task(id))
        let versions = hand.store.versions(for: task)
        #expect(hand.store.nodeLevel(of: task.spec) == FeatureLevel.consumers)
        #expect(
            !hand.store.canFillIn(versions, on: task.nodeID) && hand.store.canFillIn([versions[0]], on: task.nodeID))
    }

    @Test func `a target wins over a secret's own name`() {
        let hand = Self.filledHand()
        let spec = hand.spec("web", [hand.reference("other", target: "db"), hand.reference("db", target: "old")])
        let names = ReferenceNames(spec.task.files)
        #expect(["db", "/run/secrets/old", "other", ""].map { names.place(of: $0, kind: "secret") } == [0, 1, 0, nil])
        #expect(names.place(of: "db", kind: "config") == nil)
    }

    @Test(arguments: [
        (#"{{secret "db"}}"#, ""), (#"{{"{{"}}secret "none"}}"#, ""), (#"{{secret "other"}}"#, "does not have"),
        (#"{{secret "url"}}"#, "is a template itself"), (#"{{secret "db"#, "is not a valid template"),
    ])
    func `a variable may name only its service's plain secrets`(text: String, refusal: String) {
        var hand = Self.filledHand()
        var spec = hand.spec("web", [hand.reference("db"), hand.reference("url")])
        spec.task?.program?.environment = ["A=\(text)"]
        let message = hand.service(spec).failure?.message ?? ""
        #expect(message.hasSuffix(refusal) && message.isEmpty == refusal.isEmpty, "\(message)")
    }
}
