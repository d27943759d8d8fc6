import DriverContract
import Meanings
import Model
import Queries
import Reporting
import Store
import TestSupport
import Testing
import Wire

@testable import ClientAPI
@testable import RequestSupport

/// Tries every action on a secret of every role, through the leader's checks and apply.
@Suite struct SecretRoleTests {
    private enum Action: String, CaseIterable {
        case update, generate, data, signing, registry, member, schedule, stage, rollback, leak, seed, task, remove,
            stack
        case report, offboard, backup
    }

    /// `data`, `signing` and `registry` add that mark, and `member` marks a member of the set as a data key. `stack`
    /// creates the secret in a stack. `report` is the source, after one replacement. `offboard` is a word of what a
    /// leaver's administrator is told to do, and `backup` says what replacing a leaked value does to the last one.
    private static let answers = """
        role              update generate data signing registry member schedule stage rollback leak seed task remove stack report    offboard   backup
        ordinary          yes    yes      yes  yes     yes      -      yes      yes   yes      no   yes  yes  yes    yes   generated usual      kept
        dataKey           no     no       yes  no      no       -      no       no    no       no   yes  yes  no     yes   generated re-encrypt kept
        signingKey        yes    yes      yes  yes     no       -      yes      yes   yes      yes  yes  yes  yes    yes   generated --leaked   outdated
        registryLogin     yes    no       no   no      yes      -      no       yes   yes      no   yes  yes  yes    yes   given     registry   kept
        notificationURL   yes    no       no   no      no       -      no       no    no       no   no   no   yes    no    given     notify     kept
        authorityKey      no     no       no   no      no       -      no       no    no       no   no   no   yes    no    authority root       outdated
        importedKey       yes    no       no   no      no       -      no       no    no       no   no   no   yes    no    given     root       kept
        certificate       no     no       no   no      no       no     yes      yes   yes      no   yes  yes  yes    yes   driver    usual      kept
        publicCertificate no     no       no   no      no       no     yes      yes   yes      no   yes  yes  yes    yes   driver    usual      kept
        issuerKey         no     no       no   no      no       -      no       no    no       yes  no   no   yes    no    issuer    withdraw   outdated
        identityToken     no     no       no   no      no       -      no       no    no       no   no   no   yes    yes   driver    expired    kept
        """

    @Test(arguments: SecretRole.allCases)
    func `each role answers each action as the table says`(role: SecretRole) throws {
        let rows = Self.answers.split(separator: "\n").map { $0.split(separator: " ").map(String.init) }
        try #require(rows[0].dropFirst() == Action.allCases.map(\.rawValue)[...])
        let row = try #require(rows.first { $0[0] == "\(role)" }, "a new role needs a row")
        try #require(row.count == rows[0].count)
        let scene = try RoleScene(role)
        try #require(try scene.secret.role == role)
        let untouched = scene.team.store
        for (action, expected) in zip(Action.allCases, row.dropFirst()) {
            scene.manager.store = untouched
            let answer = try Self.answer(to: action, scene)
            let words = answer.split { " ,:".contains($0) }
            #expect(words.contains(expected[...]), "\(role), \(action): \(answer)")
        }
    }

    private static func answer(to action: Action, _ scene: RoleScene) throws -> String {
        let (team, secret) = (scene.team, try scene.secret)
        func attempt(_ operation: Operation) -> String { team.refusal(operation, as: nil) == nil ? "yes" : "no" }
        switch action {
        case .update: return attempt(.newValue(of: scene.name))
        case .generate: return attempt(scene.update { $0.change = VersionChange { $0.recipe = "password" } })
        case .data, .signing: return attempt(scene.mark(action.rawValue))
        case .registry: return attempt(scene.update { $0.labelsAdded = [SecretSpec.registryLabel: "other.example"] })
        case .member:
            return team.store.members(of: secret).first.map { attempt(scene.mark("data", on: $0.name)) } ?? "-"
        case .schedule:
            var rotation = secret.rotationSpec
            rotation.schedule = "30d"
            return attempt(scene.update { $0.rotation = rotation })
        case .stage: return attempt(try scene.request { $0.rollout = RolloutSpec { $0.stage = true } })
        case .rollback: return attempt(scene.update { $0.change = VersionChange { $0.rollback = true } })
        case .leak: return attempt(try scene.request { $0.rollout = RolloutSpec { $0.leaked = true } })
        case .seed:
            return attempt(
                .secret("seeded") {
                    $0.driver = Driver { $0.name = "http" }
                    $0.rotation = RotationSpec { $0.seeds = ["token": scene.name] }
                })
        case .task: return attempt(.service(Team.spec { $0.task?.program?.secrets = [.named(scene.name)] }))
        case .remove: return attempt(scene.removal(force: false))
        case .stack:
            try team.must(scene.removal(force: true))
            var spec = RoleScene.spec(for: secret.role)
            spec.labels[StackLabel.namespace] = "shop"
            return attempt(.secret(spec.name) { $0 = spec })
        case .report:
            let row = try scene.report
            return row.findings.contains("never-rotated") || row.rotated == .skipped ? "never-rotated" : row.source
        case .offboard:
            let leftovers = try scene.leftoversOfAdministrator()
            guard leftovers.contains(scene.name) else { return "unlisted" }
            return secret.ownReplacement ?? (secret.leakOption.isEmpty ? "usual" : secret.leakOption)
        case .backup:
            try scene.replaceAfterBackup(isLeaked: secret.traits.takes.leak)
            return team.problems(.backupOutdated).allSatisfy { $0.object?.name == "elsewhere" } ? "kept" : "outdated"
        }
    }

    @Test func `a refusal names what the secret holds, and the command for it`() throws {
        let scene = try RoleScene(.authorityKey)
        let failure = try #require(scene.team.refusal(scene.mark("data"), as: nil))
        #expect(failure.message == "secret conclave-authority can't be marked as a data key")
        #expect(failure.why == "it holds the certificate authority's key")
        #expect(scene.team.refusal(.newValue(of: scene.name), as: nil)?.advice == "conclave authority --help")
    }

    @Test func `a secret whose schedule generates its values can't become a registry login`() throws {
        let scene = try RoleScene(.ordinary)
        try scene.team.must(scene.update { $0.rotation = RotationSpec { $0.schedule = "30d" } })
        let marking = scene.update { $0.labelsAdded = [SecretSpec.registryLabel: "registry.example"] }
        #expect(scene.team.refusal(marking, as: nil)?.message == "secret it can't be generated")
    }

    @Test func `a marked secret can't be given a driver that has a role`() throws {
        let scene = try RoleScene(.dataKey)
        let driver = RoleScene.spec(for: .certificate).driver
        #expect(
            scene.team.refusal(scene.update { $0.driver = driver }, as: nil)?.why == "it holds a certificate or its key"
        )
    }

    @Test func `a certificate is rolled back only by force while the root is being replaced`() throws {
        let scene = try RoleScene(.certificate)
        try scene.team.must(.changeCluster(ChangeCluster { $0.authority = AuthorityStep { $0.pauses = true } }))
        try scene.team.must(.rotate(CertificateContract.authority))
        try scene.team.runDrivers()
        try #require(scene.team.store.authority?.authority?.stage == .trusting)
        func rollback(force: Bool) -> Operation {
            scene.update {
                ($0.reference, $0.change) = ("it.crt", VersionChange { ($0.rollback, $0.force) = (true, force) })
            }
        }
        #expect(scene.team.refusal(rollback(force: false), as: nil)?.message == "secret it.crt was not rolled back")
        #expect(scene.team.refusal(rollback(force: true), as: nil) == nil)
        #expect(scene.team.refusal(.newValue(of: "it.crt"), as: nil)?.why == "it holds a certificate or its key")
    }

    @Test(arguments: [FeatureLevel.previous, FeatureLevel.own])
    func `a stored mark blocks the authority's replacement only below level 14`(level: UInt32) throws {
        let scene = try RoleScene(.authorityKey, level: level)
        try scene.storeMarkUnchecked("data")
        try scene.replace()
        #expect(try scene.secret.completed == (level == FeatureLevel.own ? 3 : 2))
    }

    @Test func `a stored mark still protects a certificate's key, and leaves its other settings free`() throws {
        let scene = try RoleScene(.certificate)
        try scene.storeMarkUnchecked("data")
        try scene.team.must(scene.update { $0.labelsAdded = ["note": "kept"] })
        try scene.replace()
        #expect(try scene.secret.completed == 2)
        #expect(scene.team.refusal(scene.removal(force: false), as: nil)?.code == .conflict)
    }

    @Test func `a signing key outdates the backup only after a leak, and from level 14`() throws {
        for (level, isLeaked) in [(FeatureLevel.own, false), (FeatureLevel.previous, true)] {
            let scene = try RoleScene(.signingKey, level: level)
            try scene.replaceAfterBackup(isLeaked: isLeaked)
            #expect(scene.team.problems(.backupOutdated).allSatisfy { $0.object?.name == "elsewhere" })
        }
    }

    @Test func `the report flags a first root, and does not call a key retired that still signs`() throws {
        let scene = try RoleScene(.issuerKey)
        let authority = try scene.report(of: CertificateContract.authority)
        #expect(authority.findings == ["never-rotated"])
        try scene.team.must(scene.request())
        try scene.team.runDrivers()
        #expect(try scene.report.retired == .pending)
    }
}
