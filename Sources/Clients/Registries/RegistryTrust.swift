import DockerJSON
import Model

/// How a host's engine trusts a registry, beyond the system's authorities.
package struct RegistryTrust {
    package var certificates: RegistryCertificates
    /// Gives `EngineInfo.insecureRegistries`. It is called only after a verified request has failed.
    package var findInsecure: () -> [String]

    package init(
        certificates: RegistryCertificates = RegistryCertificates(), findInsecure: @escaping () -> [String] = { [] }
    ) {
        self.certificates = certificates
        self.findInsecure = findInsecure
    }

    /// The sets of curl's options to try in turn: it takes one file of authorities and one client certificate at a time.
    var verifiedOptions: [TagLookup.Options] {
        let authorities: [TagLookup.Options] = certificates.authorities.map { [("cacert", $0)] } + [[]]
        return authorities.flatMap { authority in clientOptions.map { authority + $0 } }
    }

    var unverifiedOptions: [TagLookup.Options] { clientOptions.map { [("insecure", nil)] + $0 } }

    private var clientOptions: [TagLookup.Options] {
        guard !certificates.clients.isEmpty else { return [[]] }
        // curl would take a port's colon for the start of a passphrase.
        return certificates.clients.map { client in
            [
                ("cert", client.certificate.map { ":\\".contains($0) ? "\\\($0)" : "\($0)" }.joined()),
                ("key", client.key),
            ]
        }
    }

    /// Whether an insecure registry's name covers an image. Podman's may have a path, or begin with `*.`.
    static func isCovered(_ image: ImageName, by name: String) -> Bool {
        guard name.hasPrefix("*.") else { return (image.repository + "/").hasPrefix(name + "/") }
        return image.registry.prefix { $0 != ":" }.hasSuffix(name.dropFirst())
    }
}
