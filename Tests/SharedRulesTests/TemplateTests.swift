import Bytes
import Meanings
import Model
import Testing
import Wire

@testable import Queries
@testable import SharedRules
@testable import Store
@testable import StoreSupport

@Suite struct TemplateTests {
    /// The secrets `db` and `other`, and `url`, a template that names `db`.
    private static func filledFixture() -> StoreFixture {
        var fixture = StoreFixture()
        let envelope = ValueEnvelope { $0.template = TemplateNames { $0.secrets = ["db"] } }
        _ = [fixture.secret("db"), fixture.secret("other"), fixture.secret("url", sealed: envelope.encoded())]
        return fixture
    }

    @Test func `a template that restarts its task fixes only the versions that it names`() throws {
        var fixture = Self.filledFixture()
        var references = ["db", "other", "url"].map { fixture.reference($0) }
        references[2].reaction = Reaction { $0.restart = true }
        _ = fixture.service(fixture.spec("web", references))
        let id = try fixture.task(of: "web")
        let task = try #require(fixture.store.task(id))
        #expect(task.frozen.map(\.secretID) == [references[0].secretID, references[2].secretID])
        #expect(fixture.store.credentialNeeds.unnotifiedTasks(of: .secret(references[0].secretID)).isEmpty)
        let assigned = fixture.store.taskVersions.assignedVersions(
            fixture.store.taskVersions.versions(for: task), of: task
        ).versions
        #expect(assigned.map(\.isTemplate) == [false, false, true] && assigned[2].named == [0])
    }

    @Test func `a target wins over a secret's own name`() {
        let fixture = Self.filledFixture()
        let spec = fixture.spec(
            "web", [fixture.reference("other", target: "db"), fixture.reference("db", target: "old")])
        let names = ReferenceNames(spec.task.files)
        #expect(["db", "/run/secrets/old", "other", ""].map { names.index(of: $0, kind: "secret") } == [0, 1, 0, nil])
        #expect(names.index(of: "db", kind: "config") == nil)
    }

    @Test(arguments: [
        (#"{{secret "db"}}"#, ""), (#"{{"{{"}}secret "none"}}"#, ""), (#"{{secret "other"}}"#, "does not have"),
        (#"{{secret "url"}}"#, "is a template itself"), (#"{{secret "db"#, "is not a valid template"),
    ])
    func `a variable may name only its service's plain secrets`(text: String, refusal: String) {
        var fixture = Self.filledFixture()
        var spec = fixture.spec("web", [fixture.reference("db"), fixture.reference("url")])
        spec.task?.program?.environment = ["A=\(text)"]
        let message = fixture.service(spec).failure?.message ?? ""
        #expect(message.hasSuffix(refusal) && message.isEmpty == refusal.isEmpty, "\(message)")
    }
}
