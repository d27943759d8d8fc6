import DockerJSON
import HTTP
import Meanings
import Model
import Text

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

    /// A way to set up TLS with the registry.
    typealias Choice = (trust: WebRequest.Trust, client: WebRequest.ClientCertificate?)

    /// They are tried in turn, since a request takes one file of authorities and one client certificate.
    var verifiedChoices: [Choice] { (certificates.authorities.map { .also($0) } + [.system]).flatMap(choices) }

    var unverifiedChoices: [Choice] { choices(with: .anyone) }

    private func choices(with trust: WebRequest.Trust) -> [Choice] {
        guard !certificates.clients.isEmpty else { return [(trust, nil)] }
        return certificates.clients.map {
            (trust, WebRequest.ClientCertificate(certificate: $0.certificate, key: $0.key))
        }
    }

    /// Whether an insecure registry's name covers an image. Podman's may have a path, or begin with `*.`.
    static func isCovered(_ image: ImageName, by name: String) -> Bool {
        guard name.hasPrefix("*.") else { return (image.repository + "/").hasPrefix(name + "/") }
        return URLParts(image.registry).host.hasSuffix(name.dropFirst())
    }
}
