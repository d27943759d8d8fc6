import Admission
import Applying
import Bytes
import DriverContract
import Meanings
import Model
import Queries
import Store
import Testing
import Wire

@testable import PlanningSupport
@testable import Rotating

/// The secrets that share a login to an outside store, under refusals and rate limits.
struct StoreLoginTests {
    /// Eight secrets with values, which are read every minute.
    private static func polling(driver: String = "http") throws -> Leader {
        var leader = try Leader(driver: driver, secrets: 8, schedule: "1m", isSeeded: true)
        try leader.succeed()
        return leader
    }

    // MARK: - Refusals

    @Test(arguments: [DriverExit.refused, .seedRefused])
    func `a deploy with a wrong seed sends one login, and each secret has a failure`(code: DriverExit) throws {
        var leader = try Leader(driver: "http", secrets: 20, isSeeded: true)
        #expect(try leader.fail(code) == ["s0"])
        #expect(leader.driven.allSatisfy { $0.rotation?.asked == .zero && $0.rotation?.failures == 1 })
        let fault = try #require(leader.driven.last?.rotation?.fault)
        #expect(fault.text.contains("repeating the command") && fault.output.revealed == "said")
    }

    @Test(arguments: [(DriverExit.refused, 3), (.seedRefused, 10)])
    func `a revoked login is tried by one secret at a time, and all follow once it works`(
        code: DriverExit, triesInHour: Int
    ) throws {
        var leader = try Self.polling()
        leader.wait(50)
        var tries: [String] = []
        for _ in 0..<360 {
            leader.wait(10)
            tries += try leader.fail(code)
        }
        #expect(tries.count == triesInHour && (code == .refused || Set(tries).count == 1))
        for _ in 0..<180 {
            leader.wait(10)
            try leader.succeed()
        }
        #expect(leader.driven.allSatisfy { $0.rotation?.failures == 0 })
    }

    @Test func `a request tries a refused login only for the refused secret, or with force`() throws {
        var leader = try Self.polling()
        leader.wait(60)
        #expect(try leader.fail(.refused) == ["s0"])
        for name in ["s1", "s2", "s3"] { try leader.rotate(name) }
        #expect(try leader.fail(.refused) == [])
        #expect(leader.driven[1].rotation?.fault?.text.contains("conclave secret rotate s0") == true)
        try leader.rotate("s0")
        #expect(try leader.fail(.refused) == ["s0"])
        try leader.rotate("s5", force: true)
        #expect(try leader.succeed() == ["s5"])
        try leader.rotate("s1")
        #expect(try leader.succeed() == ["s1"])
    }

    @Test func `another stack's new secret is not told to rotate itself, since its deploy removes it`() throws {
        var leader = try Self.polling()
        leader.wait(60)
        #expect(try leader.fail(.refused) == ["s0"])
        try leader.create("b_new", stack: "b")
        #expect(try leader.fail(.refused) == [])
        let text = try #require(leader.world.store.secret(named: "b_new")?.rotation?.fault?.text)
        #expect(text.hasSuffix("another secret (updating the seed, or rotating that secret, tries it again)"))
    }

    @Test func `a repeated deploy tries the login once more, and a new seed at once`() throws {
        var leader = try Leader(driver: "http", secrets: 3, isSeeded: true)
        #expect(try leader.fail(.refused).count == 1)
        for secret in leader.driven { try leader.commit(.removeSecret(RemoveSecret { $0.id = secret.id })) }
        for name in ["a", "b", "c"] { try leader.create(name) }
        #expect(try leader.fail(.refused).count == 1)
        let newSeed = UpdateSecret { ($0.id, $0.change) = (SecretID(high: 1, low: 1), VersionChange()) }
        try leader.commit(.updateSecret(newSeed), 2)
        #expect(try leader.succeed().sorted() == ["a", "b", "c"])
    }

    @Test func `a typing error in the client's name stops no other secret, but another path is the same login`() throws
    {
        var leader = try Self.polling(driver: "vault")
        try leader.create("typo", options: ["role_id": "shpo"])
        #expect(try leader.fail(.refused) == ["typo"])
        leader.wait(60)
        #expect(try leader.succeed().count == 8)
        try leader.create("other", options: ["path": "secret/data/other"])
        #expect(try leader.fail(.refused) == ["other"])
        leader.checks = 0
        leader.wait(600)
        #expect(try leader.fail(.refused) == [] && leader.checks == 0)
    }

    @Test func `a secret whose check was refused goes on reading its value`() throws {
        var leader = try Leader(driver: "vault", secrets: 1, schedule: "1m", isSeeded: true)
        try leader.succeed()
        leader.verdict = (.refused, [:])
        leader.checks = 0
        while leader.checks == 0 {
            leader.wait(1)
            try leader.succeed()
        }
        leader.verdict = nil
        leader.wait(61)
        #expect(try leader.succeed() == ["s0"])
    }

    @Test func `a run that began before a refusal does not disprove it`() throws {
        var leader = try Leader(driver: "http", secrets: 20, isSeeded: true)
        try leader.answer(leader.running.removeFirst(), nil)
        #expect(leader.running.count == 4)
        try leader.answer(leader.running.removeFirst(), .refused)
        #expect(try leader.succeed().count == 3)
    }

    @Test func `another stack's secret learns neither the name nor the output of the refused one`() throws {
        var leader = try Leader(driver: "http", isSeeded: true)
        try leader.fail(.refused)
        var spec = try #require(leader.first.spec)
        spec.name = "shop_key"
        leader.world.deploy([], secrets: [spec])
        #expect(try leader.fail(.refused) == [])
        let fault = try #require(leader.world.store.secret(named: "shop_key")?.rotation?.fault)
        #expect(!fault.text.contains("s0") && fault.text.contains("updating the seed") && fault.output.isEmpty)
    }

    // MARK: - Rate limits

    @Test func `a rate limit delays the requests of all secrets, under any leader`() throws {
        var leader = try Leader(driver: "http", secrets: 20, isSeeded: true)
        #expect(try leader.fail(.notYet, rest: 60).count == 1)
        #expect(leader.driven.allSatisfy(\.isDelayedByStore) && leader.world.problems.isEmpty)
        let index = leader.world.store.index
        leader.wait(30)
        leader.pacer = DriverAndHookPacer()
        leader.wait(29)
        #expect(leader.running.isEmpty && leader.world.store.index == index)
        leader.wait(1)
        #expect(try leader.succeed().count == 20)
        #expect(leader.driven.allSatisfy { $0.rotation?.asked == .zero && $0.rotation?.failures == 0 })
    }

    @Test func `a service that is held back for a delayed value has not failed`() throws {
        var leader = try Leader(secrets: 0)
        let key = SecretSpec { ($0.name, $0.driver) = ("shop_key", Driver { $0.name = "http" }) }
        leader.world.deploy([World.part("app", secrets: ["key"])], secrets: [key])
        #expect(try leader.fail(.notYet, rest: 60) == ["shop_key"])
        #expect(leader.world.holdReason("app")?.hasFailed == false)
    }

    @Test func `a pause that the store does not name doubles, and an hour of limits fails the requests`() throws {
        var leader = try Leader(driver: "aws", secrets: 3, isSeeded: true)
        var starts: [Int] = []
        var second = 0
        while second < 4000, leader.driven.contains(where: { $0.rotation?.asked != .zero }) {
            starts += try leader.fail(.notYet).map { _ in second }
            leader.wait(1)
            second += 1
        }
        #expect(starts.starts(with: [0, 1, 3, 7, 15, 31, 63, 127, 191]))
        #expect((3500...3700).contains(second) && leader.world.problemCodes == [.rotationFailed])
    }

    @Test func `a pause of a day fails the requests at once`() throws {
        var leader = try Leader(driver: "http", secrets: 3, isSeeded: true)
        #expect(try leader.fail(.notYet, rest: 86_400).count == 1)
        #expect(leader.driven.allSatisfy { $0.rotation?.asked == .zero && $0.rotation?.fault != nil })
    }

    @Test func `polls and checks obey the pause that a check has met`() throws {
        var leader = try Self.polling(driver: "vault")
        leader.verdict = (.notYet, ["output/rest": "1000"])
        leader.checks = 0
        while leader.checks == 0 {
            leader.wait(1)
            try leader.succeed()
        }
        leader.verdict = nil
        leader.wait(999)
        #expect(leader.checks == 1 && leader.running.isEmpty)
        leader.wait(1)
        #expect(try leader.succeed().count == 8)
        leader.wait(1)
        #expect(leader.checks > 1)
    }

    @Test func `a new leader's check obeys the pause that a poll has met`() throws {
        var leader = try Leader(driver: "vault", schedule: "1m", isSeeded: true)
        try leader.succeed()
        leader.wait(60)
        try leader.fail(.notYet, rest: 1000)
        (leader.pacer, leader.checks) = (DriverAndHookPacer(), 0)
        leader.wait(999)
        #expect(leader.checks == 0)
        leader.wait(1)
        try leader.succeed()
        leader.wait(1)
        #expect(leader.checks == 1)
    }

    // MARK: - Members that have left the file

    @Test(arguments: [12, FeatureLevel.own])
    func `a member is optional once it has left the file and nothing uses it`(level: UInt32) throws {
        var world = World(nodes: 1, level: level)
        var head = SecretSpec { ($0.name, $0.driver) = ("shop_a", Driver { $0.name = "http" }) }
        head.rotation = RotationSpec { $0.members = ["B": "shop_b"] }
        world.deploy([], secrets: [head])
        var secret: Secret { world.store.secret(named: "shop_a") ?? Secret() }
        let envelope = ValueEnvelope { $0.digest = [1] }.encoded()
        var result = RotationResult { ($0.secretID, $0.obtained) = (secret.id, Obtained()) }
        (result.turn, result.asked) = (secret.rotation?.turn ?? .zero, secret.rotation?.asked ?? .zero)
        result.sizes = [UInt64(envelope.count), UInt64(envelope.count)]
        let body = Proposal(.rotationResult(result), at: world.now).encoded()
        let sealed = Bytes(envelope.array + envelope.array)
        _ = try world.store.apply(Entry(term: Term(1), index: world.store.index.next, body: body, sealed: sealed))

        func optionalFields(declaring members: StringMap, using secrets: [String]) -> [String] {
            head.rotation?.members = members
            #expect(world.deploy([World.part("app", secrets: secrets)], secrets: [head]).failure == nil)
            return world.store.rotationQueries.optionalMembers(of: secret).map(\.field)
        }
        #expect(optionalFields(declaring: ["B": "shop_b"], using: ["a"]) == [])
        #expect(optionalFields(declaring: [:], using: ["a", "b"]) == [])
        #expect(optionalFields(declaring: [:], using: ["a"]) == (level < 13 ? [] : ["B"]))
        #expect(optionalFields(declaring: ["B": "shop_b"], using: ["a"]) == [])
    }
}

extension Leader {
    fileprivate var driven: [Secret] { world.store.secretsWithPrograms }

    fileprivate mutating func create(_ name: String, options: StringMap = [:], stack: String? = nil) throws {
        var spec = SecretSpec { ($0.name, $0.rotation) = (name, RotationSpec { $0.seeds = ["token": "seed"] }) }
        spec.driver = Driver { ($0.name, $0.options) = (driven.first?.driverName ?? "http", options) }
        spec.labels[StackLabel.namespace] = stack
        let id = SecretID(high: 3, low: world.store.index.rawValue)
        try commit(.createSecret(CreateSecret { ($0.id, $0.spec) = (id, spec) }))
    }

    fileprivate mutating func rotate(_ name: String, force: Bool = false) throws {
        let id = world.store.secret(named: name)?.id ?? .none
        let change = VersionChange { ($0.rotate, $0.force) = (true, force) }
        try commit(.updateSecret(UpdateSecret { ($0.id, $0.change) = (id, change) }))
    }

    @discardableResult
    fileprivate mutating func succeed() throws -> [String] { try fail(nil) }

    /// Ends all runs with this code, also those that start meanwhile; `nil`: with a value.
    ///
    /// - Returns: the secrets that have asked the store.
    @discardableResult
    fileprivate mutating func fail(_ code: DriverExit?, rest: UInt64 = 0) throws -> [String] {
        var names: [String] = []
        wait(0)
        while !running.isEmpty {
            let run = running.removeFirst()
            if run.storeFault == nil { names.append(run.secret.name) }
            try answer(run, code, rest: rest)
        }
        return names
    }

    fileprivate mutating func answer(_ run: DriverOrHookRun, _ given: DriverExit?, rest: UInt64 = 0) throws {
        let code = run.storeFault == nil ? given : nil
        let files = ["output/rest": SecretBox(SecretBytes(copying: Bytes(utf8: "\(rest)")))]
        var result = run.rotationResult()
        result.fault = run.storeFault ?? code.map { _ in Fault(text: "no", output: ProgramOutput("said")) }
        let ending = result.fault == nil ? .succeeded : run.ending(ofFailure: code, files)
        result.obtained = Obtained { ($0.driver, $0.seedNames) = (run.program, run.secret.rotationSpec.seeds) }
        result.sizes = [UInt64(ValueEnvelope { $0.digest = [1] }.encoded().count)]
        (result.refused, result.restSeconds) = (code == .refused, run.restSeconds(after: code, files))
        result.next = try RotationAdmission(world.store, zones: nil, at: world.now).timeAfterRun(of: run.secret)
        if run.keepsRequest(after: ending) { result.asked = .zero }
        try commit(.rotationResult(result), 1)
        step(.ended(run.call, ending))
    }
}
