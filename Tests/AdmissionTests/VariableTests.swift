import Bytes
import Model
import TestSupport
import Testing
import Wire

@testable import Admission
@testable import Store
@testable import StoreSupport

extension StoreFixture {
    fileprivate func variable(_ name: String = "PW", version: UInt64 = 0) -> SecretReference {
        var reference = reference("db", version: version)
        reference.target = FileTarget(variable: name)
        return reference
    }

    fileprivate func creation(_ references: [SecretReference]) -> Command {
        .createService(CreateService { ($0.id, $0.spec) = (ServiceID(high: 7, low: 99), spec("web", references)) })
    }

    fileprivate func newVersion(_ change: VersionChange = VersionChange()) -> Command {
        .updateSecret(UpdateSecret { ($0.id, $0.change) = (reference("db").secretID, change) })
    }

    /// The leader's reason against a command; an envelope stands for its value.
    fileprivate func objection(to command: Command, sealed: Bytes = []) -> String? {
        do throws(Failure) {
            try VariableAdmission(store) { envelope, _ in SecretBox(SecretBytes(copying: envelope)) }
                .admitCommand(command, sealed: sealed, at: store.time)
            return nil
        } catch {
            return "\(error.message): \(error.why)"
        }
    }
}

@Suite struct VariableTests {
    private static func text(_ count: Int, _ end: String = "") -> Bytes {
        Bytes(utf8: String(repeating: "x", count: count) + end)
    }

    private func cluster(value: Bytes = [65]) -> StoreFixture {
        var fixture = StoreFixture()
        fixture.run(.raiseLevel(RaiseLevel { $0.level = FeatureLevel.own }))
        _ = fixture.secret("db", sealed: value)
        return fixture
    }

    @Test(arguments: [(131_068, "", true), (131_068, "\n", true), (131_068, "\n\n", false), (1, "\0", false)])
    func `a value is judged alike before and after its service`(count: Int, end: String, fits: Bool) {
        let early = cluster(value: Self.text(count, end))
        #expect((early.objection(to: early.creation([early.variable()])) == nil) == fits)
        #expect(early.objection(to: early.creation([early.reference("db")])) == nil)
        var late = cluster()
        late.run(late.creation([late.variable()]))
        let staged = VersionChange { $0.rollout = RolloutSpec { $0.stage = true } }
        for change in [VersionChange(), staged] {
            #expect((late.objection(to: late.newVersion(change), sealed: Self.text(count, end)) == nil) == fits)
        }
    }

    @Test func `a pin and a rollback are judged by their own versions`() {
        var fixture = cluster(value: [0])
        fixture.run(fixture.newVersion(), sealed: [66])
        #expect(
            fixture.objection(to: fixture.creation([fixture.variable(version: 1)]))?.hasPrefix("version 1 of") == true)
        var pinned = fixture
        pinned.run(fixture.creation([fixture.variable(version: 2)]))
        #expect(pinned.objection(to: fixture.newVersion(), sealed: [0, 0]) == nil)
        fixture.run(fixture.creation([fixture.variable()]))
        #expect(
            fixture.objection(to: fixture.newVersion(VersionChange { $0.rollback = true }))?.contains("zero") == true)
    }

    @Test func `a value that is in use already keeps no better one out`() throws {
        var fixture = cluster(value: [0])
        fixture.run(fixture.creation([fixture.variable()]))
        _ = try fixture.task(of: "web")
        #expect(fixture.objection(to: fixture.newVersion(), sealed: [66]) == nil)
    }

    @Test func `a stack that brings both the value and the service is refused`() {
        var fixture = cluster()
        let id = DeploymentID(high: 6, low: 1)
        let secret = StagedSecret { ($0.id, $0.spec) = (SecretID(high: 9, low: 9), SecretSpec { $0.name = "new" }) }
        let spec = fixture.spec(
            "web", [SecretReference { ($0.secretName, $0.target) = ("new", .init(variable: "PW")) }])
        let service = StagedService { ($0.id, $0.spec) = (ServiceID(high: 7, low: 9), spec) }
        fixture.run(.stagePiece(StagePiece { ($0.deployment, $0.piece) = (id, .secret(secret)) }), sealed: [0])
        fixture.run(.stagePiece(StagePiece { ($0.deployment, $0.piece) = (id, .service(service)) }))
        let publish = PublishStack { ($0.deployment, $0.stack, $0.pieces) = (id, "shop", 2) }
        #expect(fixture.objection(to: .publishStack(publish))?.hasPrefix("the new value of secret new") == true)
    }

    @Test func `the variables of a service are bounded together`() {
        let fixture = cluster(value: Self.text(100_000))
        #expect(fixture.objection(to: fixture.creation((1...10).map { fixture.variable("V\($0)") })) == nil)
        #expect(
            fixture.objection(to: fixture.creation((1...11).map { fixture.variable("V\($0)") }))?.contains("V11")
                == true)
    }

    @Test func `a variable has a plain name of its own, and no mode or notice`() {
        var fixture = cluster()
        let edits: [(String, (inout ProgramSpec) -> Void)] = [
            ("a name begins", { $0.secrets[0].target?.variable = "../x" }),
            ("a name begins", { $0.secrets[0].target?.variable = "A=B" }),
            ("no path, owner or mode", { $0.secrets[0].target?.mode = 0o400 }),
            ("only by a restart", { $0.secrets[0].reaction = Reaction { $0.signal = "HUP" } }),
            ("has that variable too", { $0.environment = ["PW=plain"] }),
            ("another secret or config", { $0.secrets += $0.secrets }),
            ("conflicting target", { [fixture] in $0.secrets.append(fixture.reference("db", target: ".variables")) }),
        ]
        for (words, edit) in edits {
            var spec = fixture.spec("web", [fixture.variable()])
            var program = spec.task?.program ?? ProgramSpec()
            edit(&program)
            spec.task?.program = program
            let failure = fixture.service(spec).failure
            #expect(failure.map { $0.message + $0.why }?.contains(words) == true, "\(words)")
        }
    }

    @Test func `level 8 refuses what it lacks with the codes of its release`() {
        var (fixture, bootstrap) = (StoreFixture(clustered: false), Bootstrap.founder)
        bootstrap.cluster?.level = 8
        fixture.run(.bootstrap(bootstrap))
        _ = fixture.secret("db")
        var verified = fixture.spec("web", [fixture.reference("db")])
        var (grant, filled) = (verified, verified)
        filled.task?.program?.environment = [#"A={{secret "db"}}"#]
        let refusal = fixture.service(filled).failure
        #expect(refusal?.code == .invalid && refusal?.why.contains("until all managers are upgraded") == true)
        grant.task?.grant = GrantSpec()
        verified.task?.program?.reaction = Reaction { ($0.restart, $0.verify) = (true, ["check"]) }
        var twice = verified
        twice.task?.program?.terminal = true
        let codes = [grant, verified, twice].map { fixture.service($0).failure?.code }
        #expect(codes == [.invalid, .invalid, .unimplemented])
    }
}
