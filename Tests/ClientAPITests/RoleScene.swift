import Bytes
import DriverContract
import Model
import Reporting
import Rotating
import Store
import TestSupport
import Testing
import Wire

@testable import ClientAPI
@testable import RequestSupport

/// A cluster with a certificate authority, a token issuer, and one secret of a given role that has had two values.
struct RoleScene {
    let team: Team
    let name: String
    private let role: SecretRole

    var secret: Secret { get throws { try team.store.findSecret(name) } }
    var manager: TestManager { team.bench.manager }

    init(_ role: SecretRole, level: UInt32 = FeatureLevel.own) throws {
        self.role = role
        team = try Team(level: level)
        team.bench.manager.drivers.formUnion(DriverTraits.shipped.keys)
        let spec = Self.spec(for: role)
        name = spec.name
        for own in [SecretRole.authorityKey, .issuerKey] where own != role { try create(Self.spec(for: own)) }
        try create(spec)
        if role == .identityToken {
            try team.must(.service(Team.spec("shop_api") { $0.task?.program?.secrets = [.named(name)] }))
        }
        try team.runDrivers()
        try replace { $0.force = true }
    }

    /// The secret as its own command, or a stack file, creates it.
    static func spec(for role: SecretRole) -> SecretSpec {
        var spec = SecretSpec { $0.name = "it" }
        let never = RotationSpec { $0.schedule = RotationSpec.never }
        let files = RotationSpec { $0.members = ["certificate": "it.crt"] }
        func drive(_ name: String, _ options: StringMap = [:], _ rotation: RotationSpec?) {
            spec.driver = Driver { ($0.name, $0.options) = (name, options) }
            spec.rotation = rotation
        }
        switch role {
        case .ordinary: break
        case .dataKey: spec.labels[ApplicationKey.label] = "data"
        case .signingKey: spec.labels[ApplicationKey.label] = "signing"
        case .registryLogin: spec.labels[SecretSpec.registryLabel] = "registry.example"
        case .notificationURL: spec.name = NotifyContract.messageSecret
        case .authorityKey:
            spec.name = CertificateContract.authority
            drive(CertificateContract.authority, [:], never)
        case .importedKey: spec.name = CertificateContract.imported
        case .certificate: drive(CertificateContract.certificate, ["service": "shop_api"], files)
        case .publicCertificate: drive(CertificateContract.acme, ["domains": "shop.example"], files)
        case .issuerKey:
            spec.name = IdentityContract.issuer
            drive(IdentityContract.issuer, ["url": "https://id.example"], never)
        case .identityToken:
            spec.labels = .of("shop")
            drive(IdentityContract.token, ["audience": "vault", "service": "shop_api"], nil)
        }
        return spec
    }

    private func create(_ spec: SecretSpec) throws {
        try team.must(.secret(spec.name) { $0 = spec })
        try team.runDrivers()
    }

    /// Asks for a new value in the way that the secret takes one: from its driver, generated, or given.
    func request(_ edit: (inout VersionChange) -> Void = { _ in }) throws -> Operation {
        var change = VersionChange()
        change.rotate = try secret.isObtained
        if role.traits.takes.recipe { change.recipe = "password" }
        edit(&change)
        let value = change.rotate || !change.recipe.isEmpty ? nil : SecretBox(SecretBytes(copying: Bytes(utf8: "new")))
        return update { ($0.change, $0.value) = (change, value) }
    }

    /// Gives the secret a new value, and takes that into use.
    func replace(_ edit: (inout VersionChange) -> Void = { _ in }) throws {
        try team.must(request(edit))
        try team.runDrivers()
        guard role == .issuerKey, let state = try secret.authority, state.other != 0 else { return }
        try team.must(.changeCluster(ChangeCluster { $0.confirmedKey = "key-\(state.other)" }))
    }

    func update(_ edit: (inout ReplaceSecret) -> Void) -> Operation {
        var request = ReplaceSecret { $0.reference = name }
        edit(&request)
        return .replaceSecret(request)
    }

    /// - Parameter member: `nil`: the secret itself.
    func mark(_ word: String, on member: String? = nil) -> Operation {
        update { ($0.reference, $0.labelsAdded) = (member ?? name, [ApplicationKey.label: word]) }
    }

    /// Commits a mark as a leader of the previous release would.
    func storeMarkUnchecked(_ word: String) throws {
        let secret = try secret
        var update = UpdateSecret { ($0.id, $0.spec) = (secret.id, secret.spec) }
        update.spec?.labels[ApplicationKey.label] = word
        if let failure = manager.commit(.updateSecret(update)).outcome.failure { throw failure }
    }

    /// The request that removes the secret, which no service uses any more.
    func removal(force: Bool) -> Operation {
        _ = team.ask(.deleteService(DeleteObject { $0.reference = "shop_api" }))
        return .deleteSecret(DeleteObject { ($0.reference, $0.force) = (name, force) })
    }

    func replaceAfterBackup(isLeaked: Bool) throws {
        manager.commit(.noteBackup(NoteBackup { ($0.news, $0.index) = (.stored, team.store.index) }))
        try replace { ($0.force, $0.rollout) = (true, RolloutSpec { $0.leaked = isLeaked }) }
    }

    /// The names of what must be replaced once an administrator has left.
    func leftoversOfAdministrator() throws -> [String] {
        try team.addUser("ada", Permit(.admin))
        try team.removeUser("ada")
        let question = ListReaders { $0.leaver = "ada" }
        return try RequestPlanner(team.store).listReaders(question, at: manager.wallClock).leftovers.map(\.name)
    }

    var report: ReportedSecret { get throws { try report(of: name) } }

    func report(of name: String) throws -> ReportedSecret {
        let index = AccessIndex(team.store, at: manager.wallClock)
        return SecretReporter(team.store, Observations(), for: .administrator(index))
            .row(of: try team.store.findSecret(name)).row
    }
}
