import DriverContract
import Model
import Text
import Wire

/// One identity token that a service asks for, with `x-identity` or `--identity`. Both become the same two things: a secret
/// with the signing driver, and the service's reference to it.
package struct ServiceIdentity {
    package static let lifetimeForm = "a duration from 10s to 168h"

    package var audience = ""
    /// `nil`: the default.
    package var lifetimeSeconds: UInt64?
    package var target = FileTarget { $0.name = "identity.jwt" }

    package init() {}

    /// `nil`: the text is not of `lifetimeForm`.
    package static func seconds(ofLifetime text: String) -> UInt64? {
        let seconds = (try? Moments.read(durationOrDays: text)).map { UInt64(clamping: $0 / 1_000_000_000) } ?? 0
        return IdentityContract.lifetimeSeconds.contains(seconds) ? seconds : nil
    }

    /// Gives the service the token's file.
    ///
    /// - Returns: the token's secret, without labels.
    package func attach(to service: inout ServiceSpec) throws(Failure) -> SecretSpec {
        let name = "\(service.name).\(target.name)"
        try check(secretName: name, in: service)
        var reference = SecretReference {
            $0.secretName = name
            $0.target = target
        }
        // A renewal must not restart or signal the program, whatever its other files do.
        if service.task?.program?.reaction != nil { reference.reaction = Reaction { $0.silent = true } }
        service.task?.program?.secrets.append(reference)
        var driver = Driver {
            $0.name = IdentityContract.token
            $0.options = ["audience": audience, "service": service.name]
        }
        driver.options["lifetime"] = lifetimeSeconds.map { "\($0)s" }
        return SecretSpec {
            $0.name = name
            $0.driver = driver
            $0.rotation = RotationSpec()
        }
    }

    private func check(secretName: String, in service: ServiceSpec) throws(Failure) {
        guard !audience.isEmpty else {
            throw Failure(.invalid, "a token needs an audience", try: "the name that its server expects, such as vault")
        }
        guard !audience.contains("audience="), !audience.contains("lifetime=") else {
            throw Failure(
                .invalid, "the audience '\(audience.printable)' has the form of the option --identity",
                try: "a mapping, such as {audience: vault, lifetime: 1h}")
        }
        let isFileName = target.name.utf8.allSatisfy { $0.isAlphanumeric || "._-".utf8.contains($0) }
        guard isFileName, target.name.utf8.last?.isAlphanumeric == true else {
            throw Failure(
                .invalid, "the target '\(target.name.printable)' of a token is not a plain file name",
                try: "one such as aws.jwt")
        }
        guard secretName.utf8.count <= StoreLimits.nameBytes else {
            throw Failure(
                .invalid, "the name of the token's secret, \(secretName), has more than \(StoreLimits.nameBytes) bytes",
                try: "a shorter target")
        }
        guard service.task?.program?.secrets.contains(where: { $0.secretName == secretName }) != true else {
            throw Failure(.invalid, "two tokens have the target \(target.name)", try: "a target of its own for each")
        }
    }
}
