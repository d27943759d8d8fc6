import DriverContract
import Model
import SharedRules
import Store
import Text
import Wire

/// Keeps the ordinary commands for secrets from breaking the certificate authority.
///
/// The authority's keys and its certificates are stored as secrets, so `secret update` and `secret rm` reach them too.
/// These checks refuse settings that could leak or lose the keys, which go to the authority's own two drivers and
/// nowhere else. They also refuse a certificate that could not be issued.
enum CertificateRules {
    private static let lifetimeSeconds: ClosedRange<Int64> = 10...90 * 86_400

    /// Checks a secret that a command creates or changes, and marks a new one that holds the authority's keys.
    static func admit(
        _ secret: inout Secret, isNew: Bool, _ change: VersionChange?, _ store: ReplicatedStore, _ at: ApplyContext
    )
        throws(Failure)
    {
        if at.earlier.lacksAuthority {
            guard secret.driverTraits.holdsKey else { return }
            throw Failure(.unimplemented, "certificates need all managers to be upgraded", try: "conclave status")
        }
        let role = secret.role
        if isNew, role == .authorityKey || secret.spec?.reservedRole == .importedKey {
            secret.authority = AuthorityState()
        }
        if let state = secret.authority, role != .issuerKey { return try checkKeys(secret, state, change) }
        guard role != .authorityKey else { throw ownCommands(for: secret) }
        if role == .certificate { try checkCertificate(secret, store, at) }
    }

    /// Allows a secret with the authority's keys only the settings that `conclave authority` gives it, and no change
    /// while the root is being replaced.
    private static func checkKeys(_ secret: Secret, _ state: AuthorityState, _ change: VersionChange?) throws(Failure) {
        guard secret.name != CertificateContract.imported else {
            guard secret.isPlain else { throw ownCommands(for: secret) }
            return
        }
        let rotation = secret.rotationSpec
        guard secret.name == CertificateContract.authority, secret.role == .authorityKey,
            secret.keep == 0, secret.spec?.templating == nil, rotation.members.isEmpty,
            rotation.schedule == RotationSpec.never,
            rotation.seedNames.allSatisfy({ $0 == CertificateContract.imported }), change?.rollback != true
        else { throw ownCommands(for: secret) }
        guard state.stage == .unspecified else {
            throw Failure(.conflict, "the authority's root is being replaced", try: "conclave authority status")
        }
    }

    private static func checkCertificate(_ secret: Secret, _ store: ReplicatedStore, _ at: ApplyContext) throws(Failure)
    {
        guard store.authority != nil else { throw .noAuthority }
        let options = secret.programOptions
        let service = secret.certifiedService
        guard Names.isHost(service), !service.contains("."), CertificateContract.isHostName(service) else {
            throw Failure(.invalid, "secret \(secret.name) names no service", try: "--driver-opt service=NAME")
        }
        let names = CertificateContract.names(in: options["names"] ?? "")
        for name in names { try checkName(name) }
        let old = CertificateContract.names(in: store.secrets[secret.id]?.programOptions["names"] ?? "")
        try Names.checkUnreserved(names, beside: old, of: service, at)
        if let text = options["lifetime"],
            (try? Moments.read(duration: text)).map({ lifetimeSeconds.contains($0 / 1_000_000_000) }) != true
        {
            throw Failure(.invalid, "invalid lifetime \(text.quoted)", try: "a duration from 10s to 2160h")
        }
        guard secret.rotationSpec.seeds.isEmpty else {
            throw Failure(.invalid, "a certificate can't have a seed", why: "the leader supplies the authority's key")
        }
    }

    /// Refuses a name for a certificate that is neither a host name nor an IP address.
    static func checkName(_ name: String) throws(Failure) {
        let looksLikeIPv6 =
            name.contains(":") && name.lazy.filter { $0 != ":" }.allSatisfy { $0.isASCII && $0.isHexDigit }
        let isAddress = looksLikeIPv6 || IPv4Address(name) != nil
        guard !isAddress, !CertificateContract.isHostName(name) else { return }
        throw Failure(
            .invalid, "\(name.prefix(bytes: 100).quoted) is not a host name",
            try:
                "a name such as db or *.example.com, or an IP address; for other letters than ASCII, the form with xn--"
        )
    }

    /// Refuses to remove the authority while certificates depend on it.
    static func checkRemoval(of secret: Secret, _ store: ReplicatedStore) throws(Failure) {
        guard secret.role == .authorityKey, case let names = store.certificates.map(\.name),
            !names.isEmpty
        else { return }
        throw Failure(
            .conflict, "the certificate authority is in use by: \(Names.list(names.sorted()))",
            try: "to replace its root: conclave authority rotate")
    }

    private static func ownCommands(for secret: Secret) -> Failure {
        Failure(
            .invalid, "secret \(secret.name) can't be changed in this way", why: "it is the certificate authority's",
            try: "conclave authority --help")
    }
}
