import Applying
import Bytes
import DriverContract
import Meanings
import Model
import Queries
import Reporting
import Rotating
import SharedRules
import Store
import TestSupport
import Testing
import Text
import Wire

@testable import ClientAPI
@testable import RequestSupport

/// Who gets which identity token, and how the key that signs them is replaced.
@Suite struct IdentityTokenTests {
    private let team: Team
    private var manager: TestManager { team.bench.manager }
    private let issuer = IdentityContract.issuer

    init() throws {
        team = try Team()
        manager.drivers.formUnion([IdentityContract.issuer, IdentityContract.token])
        try team.must(.issuer())
        try runDrivers()
        try team.allow("shop", Allowance(.audience, "vault"))
    }

    // MARK: - Services

    @Test func `a service waits for a token with its own ID, which is renewed at half its life and not audited`() throws
    {
        try team.must(.token(for: "shop_api"), as: "ann")
        #expect(try runDrivers().isEmpty)
        try team.must(.service(Self.spec()), as: "ann")
        let service = try team.store.findService("shop_api")
        #expect(holdReason(of: service) == "secret shop_api.jwt has no value yet")

        let claims = try #require(try runDrivers().first)
        let cluster = try #require(team.store.cluster?.id)
        #expect(claims["sub"]?.string == "conclave:\(cluster):service:shop:shop_api:\(service.id)")
        #expect(claims["iss"]?.string == "https://id.example" && claims["aud"]?.string == "vault")
        #expect(claims["exp"]?.integer == claims["iat"]?.integer.map { $0 + 12 * 3600 })
        #expect(holdReason(of: service) == nil)

        let release = UpdateProgress {
            $0.serviceID = service.id
            $0.specRevision = service.meta?.specRevision ?? .zero
            $0.endsHold = true
        }
        manager.commit(.changeTasks(ChangeTasks { $0.updates = [release] }))
        try team.startTask(of: "shop_api")
        let audited = team.store.audit.hash
        manager.advance(by: .seconds(6 * 3600 - 5))
        #expect(try runDrivers().isEmpty)
        manager.advance(by: .seconds(5))
        #expect(try runDrivers().count == 1)
        let token = try team.store.findSecret("shop_api.jwt")
        #expect(token.completed == 2 && team.store.rollouts.isEmpty)
        #expect(team.store.audit.hash == audited)
        #expect(team.store.exposures(of: token.id).first?.versions.last?.last == 2)
    }

    @Test func `a successor of the same name does not start with the token of the removed service`() throws {
        let first = try deployService()
        try team.must(.deleteService(DeleteObject { $0.reference = "shop_api" }))
        manager.advance(by: .seconds(7 * 3600))
        #expect(try runDrivers().isEmpty && team.problems(.tokenNotRenewed).isEmpty)
        #expect(team.refusal(.rotate("shop_api.jwt"))?.code == .conflict)

        #expect(team.deploy([.token(for: "shop_api"), .service(Self.spec())]) == nil)
        let successor = try team.store.findService("shop_api")
        #expect(holdReason(of: successor) != nil)
        let claims = try #require(try runDrivers().first)
        #expect(claims["service_id"]?.string == "\(successor.id)" && claims["sub"] != first["sub"])
        #expect(holdReason(of: successor) == nil)
    }

    @Test func `not even root gives a token to a neighbour, a driver or another stack, or keeps an old one`() throws {
        try deployService()
        let neighbour = Team.spec("shop_other") { $0.task?.program?.secrets = [.named("shop_api.jwt")] }
        let seeded = Operation.secret("shop_seeded", in: "shop") {
            $0.driver = Driver { $0.name = "http" }
            $0.rotation = RotationSpec { $0.seeds = ["token": "shop_api.jwt"] }
        }
        let allowed = ChangeAllowances {
            $0.stack = "mail"
            $0.added = [Allowance(.secret, "shop_api.jwt")]
        }
        for operation in [.service(neighbour), seeded, .changeAllowances(allowed)] {
            #expect(team.refusal(operation, as: nil)?.why == "it is the identity token of service shop_api")
        }
        let pinned = Self.spec { $0.task?.program?.secrets[0].version = 1 }
        let variable = Self.spec { $0.task?.program?.secrets[0].target = FileTarget { $0.variable = "TOKEN" } }
        for spec in [pinned, variable] {
            #expect(team.refusal(.update(spec), as: nil)?.message.hasSuffix("renewed in place") == true)
        }
        var other = Driver.token(for: "shop_other")
        for _ in 0..<2 {
            let replace = ReplaceSecret {
                $0.reference = "shop_api.jwt"
                $0.driver = other
            }
            #expect(team.refusal(.replaceSecret(replace), as: nil)?.message.hasSuffix("in this way") == true)
            other = Driver()
        }
        try team.must(.update(Self.spec { $0.task?.program?.reaction = Reaction { $0.restart = true } }))
        #expect(try (team.store.findService("shop_api").spec?.task).files.map(\.reaction) == [nil])
    }

    @Test func `a deployer needs each audience, and gets no token for another stack's service`() throws {
        #expect(team.refusal(.token(for: "shop_api", audience: "aws"))?.advice.hasSuffix("--audience aws") == true)
        try team.allow("shop", Allowance(.driver, "http"))
        #expect(team.refusal(.login(audience: "aws"))?.advice.hasSuffix("--audience aws") == true)

        try team.must(.secret("shop_thief", in: "shop") { $0.driver = .token(for: "mail_web") }, as: "ann")
        let thief = Team.spec("shop_thief") { $0.task?.program?.secrets = [.named("shop_thief")] }
        #expect(team.refusal(.service(thief))?.code == .denied)
        #expect(try runDrivers().isEmpty)

        try deployService()
        try team.disallow("shop", Allowance(.audience, "vault"))
        #expect(team.problems(.stackNotConfined).count == 1)
    }

    @Test func `a driver's token names its secret, and only the signing driver gets the key`() throws {
        try team.must(.login(audience: "vault"))
        let run = try #require(team.dueRuns.first { $0.secret.name == "shop_db" })
        let claims = try #require(Self.claims(in: run.loginToken?.environment ?? []))
        #expect(claims["sub"]?.string?.hasSuffix(":secret:shop:shop_db:\(run.secret.id)") == true)
        #expect(claims["service"] == nil && claims["exp"]?.integer == claims["iat"]?.integer.map { $0 + 600 })
        #expect(run.files(in: team.store).isEmpty && Self.claims(in: run.environment()) == nil)
        #expect(team.refusal(.deleteSecret(.named(issuer)), as: nil)?.message.hasSuffix("in use by: shop_db") == true)
    }

    @Test func `a renewal that fails or is late is a problem while half of the life is left`() throws {
        try deployService()
        manager.advance(by: .seconds(6 * 3600 + 500))
        #expect(team.problems(.tokenNotRenewed).isEmpty)
        manager.advance(by: .seconds(200))
        #expect(team.problems(.tokenNotRenewed).first?.sentence.hasSuffix("no leader has renewed it") == true)
        var failed = try #require(team.dueRuns.first { $0.call.program == .obtain }).rotationResult()
        failed.fault = "openssl is missing"
        manager.commit(.rotationResult(failed))
        #expect(team.problems(.tokenNotRenewed).first?.sentence.hasSuffix("openssl is missing") == true)
        #expect([ProblemCode.rotationFailed, .rotationOverdue, .valueExpiring].flatMap(team.problems).isEmpty)
        manager.advance(by: .seconds(5))
        try runDrivers()
        #expect(team.problems(.tokenNotRenewed).isEmpty)
    }

    @Test func `who-can and offboarding know a leaver until the token expires`() throws {
        #expect(try readers(of: "vault") == ["ann"] && readers(of: "aws") == [])
        try deployService()
        #expect(try readers(of: "vault") == ["ann", "lou"])
        let end = try team.store.findSecret("shop_api.jwt").versions[0].expires
        try team.removeUser("lou")
        manager.advance(by: .seconds(6 * 3600))
        try runDrivers()
        #expect(try leftoverToken(of: "lou")?.validUntil == end)
        manager.advance(by: .seconds(6 * 3600))
        #expect(try leftoverToken(of: "lou") == nil)
        #expect(try readers(of: "vault") == ["ann", "lou"])
        manager.advance(by: .seconds(7 * 86_400))
        #expect(try readers(of: "vault") == ["ann"])
    }

    // MARK: - Keys

    @Test func `a new key signs only when it is seen, and the old one is published until its tokens expire`() throws {
        try deployService()
        try publish(["key-1"])
        #expect(team.problems(.issuerUnpublished).isEmpty)
        try team.must(.rotate(issuer))
        #expect(try runDrivers().isEmpty)
        try publish(["key-1", "key-2 mislabelled"])
        #expect(try states() == ["key-2 waiting", "key-1 signing"])
        #expect(team.problems(.issuerUnpublished).first?.sentence.hasPrefix("the new key key-2 does not sign") == true)

        try publish(["key-1", "key-2"])
        #expect(try states() == ["key-2 signing", "key-1 former"] && publishedKeys() == ["key-2", "key-1"])
        #expect(try team.store.findSecret(issuer).versions.map(\.number) == [2])
        #expect(team.dueRuns.contains { $0.environment().contains("\(IdentityContract.keyID)=key-2") })
        #expect(team.problems(.issuerUnpublished).isEmpty)

        manager.advance(by: .seconds(167 * 3600))
        #expect(try publishedKeys() == ["key-2", "key-1"])
        manager.advance(by: .seconds(3600))
        #expect(try publishedKeys() == ["key-2"])
        #expect(team.problems(.issuerUnpublished).count == 1 && team.problems(.issuerKeyWithdrawn).isEmpty)
    }

    @Test func `after a leak the new key signs at once, and the old one is critical while it is listed`() throws {
        try deployService()
        try publish(["key-1"])
        let leak = ReplaceSecret {
            $0.reference = issuer
            $0.change = VersionChange { $0.rotate = true }
            $0.change?.rollout = RolloutSpec { $0.leaked = true }
        }
        #expect(team.refusal(.replaceSecret(leak)) != nil)
        try team.must(.replaceSecret(leak))
        try runDrivers()
        #expect(try states() == ["key-2 signing", "key-1 withdrawn"] && publishedKeys() == ["key-2"])
        #expect(try team.store.findSecret("shop_api.jwt").versions.endOfTokens == .zero)
        #expect(try runDrivers().count == 1)
        try publish(nil)
        #expect(team.problems(.issuerKeyWithdrawn).first?.severity == .critical)
        try publish(["key-2"])
        #expect(team.problems(.issuerKeyWithdrawn).isEmpty && team.problems(.issuerUnpublished).isEmpty)
        try publish(["key-2", "stranger"])
        #expect(team.problems(.issuerKeyWithdrawn).count == 1)
    }

    @Test func `a restore reports the key that it brings back`() throws {
        try publish(["later-key"])
        var row = try #require(manager.store.node(.m1))
        var generator = SplitMix(seed: 1)
        row.member = manager.store.drawFounder(from: &generator)
        manager.store.forceNewCluster(
            with: row, from: BackupHead { $0.taken = manager.wallClock }, at: manager.wallClock)
        #expect(team.problems(.credentialRevived).contains { $0.advice.hasPrefix("conclave issuer rotate --leaked") })
        #expect(team.problems(.issuerKeyWithdrawn).first?.advice.contains("issuer rotate --leaked; ") == true)
    }

    @Test func `an administrator confirms the waiting key, and tokens name its URL from then on`() throws {
        let move = ReplaceSecret {
            $0.reference = issuer
            $0.driver = .issuer(at: "https://new.example")
        }
        try team.must(.replaceSecret(move))
        try runDrivers()
        #expect(try deployService()["iss"]?.string == "https://id.example")
        func confirm(_ key: String) -> Operation { .changeCluster(ChangeCluster { $0.confirmedKey = key }) }
        #expect(team.refusal(confirm("key-2"))?.code == .denied)
        #expect(team.refusal(confirm("key-1"), as: nil)?.code == .conflict)
        try team.must(confirm("key-2"))
        #expect(try runDrivers().first?["iss"]?.string == "https://new.example")
    }

    @Test func `the key goes to nothing, and bad settings are refused`() throws {
        let reader = Team.spec { $0.task?.program?.secrets = [.named(issuer)] }
        #expect(team.refusal(.service(reader), as: nil)?.why == "it holds the key that signs identity tokens")
        #expect(team.dueRuns.map(\.getsValue) == [false])
        for url in [
            "", "https://", "http://id.example", "https://id.example/", "https://a:b@id.example", "https://a?b",
        ] {
            let move = ReplaceSecret {
                $0.reference = issuer
                $0.driver = .issuer(at: url)
            }
            #expect(team.refusal(.replaceSecret(move), as: nil)?.message == "invalid URL for the token issuer")
        }
        #expect(team.refusal(.token(for: "shop_api", audience: "a b"), as: nil)?.code == .invalid)
        try team.must(.deleteSecret(.named(issuer)))
        #expect(team.refusal(.token(for: "shop_api"))?.message == Failure.noTokenIssuer.message)
    }

    @Test func `no part of a subject can pose as another`() {
        let subject = TokenSubject(cluster: "c", .service, stack: "a:b%", name: "web", id: "1")
        #expect(subject.text == "conclave:c:service:a%3Ab%25:web:1")
    }

    // MARK: - Helpers

    private static func spec(_ edit: (inout ServiceSpec) -> Void = { _ in }) -> ServiceSpec {
        var spec = Team.spec("shop_api") { $0.task?.program?.secrets = [.named("shop_api.jwt")] }
        edit(&spec)
        return spec
    }

    /// - Returns: the claims of the service's first token.
    @discardableResult
    private func deployService() throws -> JSON {
        if let failure = team.deploy([.token(for: "shop_api"), .service(Self.spec())]) { throw failure }
        return try #require(try runDrivers().first)
    }

    private func holdReason(of service: Service) -> String? {
        let order = DeployOrder(team.store, Observations(), at: manager.wallClock)
        return team.store.service(service.id).flatMap(order.reason(toHold:))?.fault?.text
    }

    private static func claims(in environment: [String]) -> JSON? {
        let prefix = "\(IdentityContract.claims)="
        return environment.first { $0.hasPrefix(prefix) }.flatMap { try? JSON.read(String($0.dropFirst(prefix.count))) }
    }

    /// Ends each `obtain` that is due, as the shipped drivers would.
    ///
    /// - Returns: the claims that were signed for services.
    @discardableResult
    private func runDrivers() throws -> [JSON] {
        try team.runDrivers().compactMap { Self.claims(in: $0.environment()) }
    }

    /// Ends a check of the issuer's URL, which lists these keys; `nil`: it does not answer.
    private func publish(_ keys: [String]?) throws {
        let secret = try team.store.findSecret(issuer)
        let output = CheckOutput(
            of: secret, failure: keys == nil ? "no answer" : nil, keys == nil ? .away : nil,
            Team.outputFiles(keys.map { ["output/handles": $0.joined(separator: "\n")] } ?? [:]), hiding: [], stores: []
        )
        guard team.store.rotationQueries.differsFromStored(output.check, of: secret) else { return }
        let result = HookResult {
            $0.secretID = secret.id
            $0.version = secret.completed
            $0.credentialCheck = output.check
        }
        manager.advance(by: .milliseconds(1))
        manager.commit(.hookResult(result))
    }

    private func keys() throws -> IssuerKeys {
        IssuerKeys(of: try team.store.findSecret(issuer), at: manager.wallClock)
    }
    private func states() throws -> [String] { try keys().keys.map { "\($0.id) \($0.state)" } }
    private func publishedKeys() throws -> [String] {
        try keys().keysDocument["keys"]?.array?.compactMap { $0["kid"]?.string } ?? []
    }

    /// The bench answers lists at the time 0, so this asks at the manager's time.
    private func list(_ question: ListReaders) throws -> ReaderList {
        try RequestPlanner(team.store).listReaders(question, at: manager.wallClock)
    }

    private func readers(of audience: String) throws -> [String] {
        try list(ListReaders { $0.audience = audience }).readers.filter { $0.kind == "user" }.map(\.name)
    }

    private func leftoverToken(of user: String) throws -> Leftover? {
        try list(ListReaders { $0.leaver = user }).leftovers.first { $0.name == "shop_api.jwt" }
    }
}

extension Driver {
    fileprivate static func issuer(at url: String) -> Driver {
        Driver {
            $0.name = IdentityContract.issuer
            $0.options = ["url": url]
        }
    }

    fileprivate static func token(for service: String, audience: String = "vault") -> Driver {
        Driver {
            $0.name = IdentityContract.token
            $0.options = ["audience": audience, "service": service]
        }
    }
}

extension Operation {
    fileprivate static func issuer() -> Operation {
        .secret(IdentityContract.issuer) {
            $0.driver = .issuer(at: "https://id.example")
            $0.rotation = RotationSpec { $0.schedule = RotationSpec.never }
        }
    }

    fileprivate static func token(for service: String, audience: String = "vault") -> Operation {
        .secret("\(service).jwt", in: "shop") { $0.driver = .token(for: service, audience: audience) }
    }

    /// The secret `shop_db`, whose driver logs in with a token.
    fileprivate static func login(audience: String) -> Operation {
        .secret("shop_db", in: "shop") {
            $0.driver = Driver { $0.name = "http" }
            $0.driver?.options[IdentityContract.audienceOption] = audience
        }
    }
}
