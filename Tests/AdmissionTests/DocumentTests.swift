import Bytes
import Meanings
import Model
import Reporting
import TestSupport
import Testing
import Wire

@testable import Admission
@testable import Applying
@testable import Queries
@testable import SharedRules
@testable import Store
@testable import StoreSupport

private func open(_ envelope: Bytes, _: SecretID) -> SecretBox? { SecretBox(SecretBytes(copying: envelope)) }

extension StoreFixture {
    /// A cluster with the secret `settings`; an envelope stands for its value.
    fileprivate init(document: String, level: UInt32 = FeatureLevel.own) {
        self.init(clustered: false)
        var bootstrap = Bootstrap.founder
        bootstrap.cluster?.level = level
        run(.bootstrap(bootstrap))
        _ = secret("settings", sealed: Bytes(utf8: document))
    }

    fileprivate var documentSpec: ServiceSpec {
        var reference = reference("settings")
        reference.target = FileTarget(variable: "*")
        return spec("web", [reference])
    }

    fileprivate var creation: Command {
        .createService(CreateService { ($0.id, $0.spec) = (ServiceID(high: 7, low: 99), documentSpec) })
    }

    fileprivate func objection(to command: Command, value: String = "") -> String? {
        do throws(Failure) {
            try VariableAdmission(store, open: open).admitCommand(command, sealed: Bytes(utf8: value), at: store.time)
            return nil
        } catch {
            return "\(error.message): \(error.why)"
        }
    }
}

@Suite struct DocumentTests {
    private static let badDocuments = [
        ("hunter2", "can't be the variables of service web: it is not a JSON object"),
        (#"{"A": {"b": "hunter2"}}"#, #"the key "A" has an object"#),
        ("{" + (0...500).map { "\"K\($0)\": 1" }.joined(separator: ",") + "}", "more than 500 keys"),
        (#"{"A": "hunter2\u0000"}"#, "can't be the variable A of service web: it has a zero byte"),
        (#"{"A": "\#(String(repeating: "x", count: 131_070))"}"#, "longer than the 131069 bytes"),
    ]

    @Test(arguments: badDocuments.indices)
    func `a bad document is refused before and after its service`(place: Int) {
        let (document, words) = Self.badDocuments[place]
        let early = StoreFixture(document: document)
        var late = StoreFixture(document: #"{"A": 1, "no name": "\u0000"}"#)
        #expect(late.objection(to: late.creation) == nil)
        late.run(late.creation)
        let update = UpdateSecret { ($0.id, $0.change) = (late.reference("settings").secretID, VersionChange()) }
        for said in [early.objection(to: early.creation), late.objection(to: .updateSecret(update), value: document)] {
            #expect(said?.contains(words) == true && said?.contains("hunter2") == false, "\(said ?? "")")
        }
    }

    @Test func `a service may begin with an empty document, but no update empties one`() {
        let empty = StoreFixture(document: "{}")
        #expect(empty.objection(to: empty.creation) == nil)
        var fixture = StoreFixture(document: #"{"A": 1}"#)
        fixture.run(fixture.creation)
        let update = UpdateSecret { ($0.id, $0.change) = (fixture.reference("settings").secretID, VersionChange()) }
        #expect(fixture.objection(to: .updateSecret(update), value: "{}")?.contains("it is empty") == true)
        #expect(fixture.objection(to: .updateSecret(update), value: #"{"B": 1}"#) == nil)
    }

    @Test func `a service has one document`() {
        var fixture = StoreFixture(document: "{}")
        var spec = fixture.documentSpec
        spec.task?.program?.secrets += fixture.documentSpec.task?.program?.secrets ?? []
        #expect(fixture.service(spec).failure?.why.contains("only one document") == true)
    }

    @Test func `a document needs level 13`() {
        var fixture = StoreFixture(document: "{}", level: 12)
        var spec = fixture.documentSpec
        // Level 12 refused the name before it came to this option, which has another code.
        spec.task?.program?.sysctls["net.core.somaxconn"] = "1"
        #expect(fixture.service(spec).failure?.code == .invalid)
        #expect(fixture.store.templateUse.restartsForTemplate(spec.task))
    }

    @Test func `the notes name the skipped and the overridden keys, and no value`() throws {
        let document = #"{"PATH": "hunter2", "LD_AUDIT": 1, "A=hunter2": 1, "OWN": "hunter2", "B": 1}"#
        var fixture = StoreFixture(document: document)
        let secret = try #require(fixture.store.secret(named: "settings"))
        let values = [SecretBox(SecretBytes(copying: Bytes(utf8: document)))]
        #expect(Caveats(fixture.store).documentRemark(on: values, of: secret) == nil)
        var spec = fixture.documentSpec
        spec.task?.program?.environment = ["OWN=mine"]
        let creation = CreateService { ($0.id, $0.spec) = (ServiceID(high: 7, low: 99), spec) }
        let (after, changes) = try fixture.store.previewing(
            Proposal(.createService(creation), at: fixture.store.time), sealed: [])
        let skipped =
            #"PATH, LD_* and invalid names don't become variables, so these keys are skipped: "#
            + #""PATH", "LD_AUDIT", "A…""#
        #expect(
            Caveats(after, open: open).text(of: changes)
                == "secret settings: \(skipped)\nservice web keeps its own OWN, which secret settings has too")
        fixture.run(.createService(creation))
        #expect(Caveats(fixture.store).documentRemark(on: values, of: secret) == skipped)
    }
}
