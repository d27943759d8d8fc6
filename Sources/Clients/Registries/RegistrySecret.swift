import Bytes
import DockerJSON
import Meanings
import Model
import Text
import Wire

/// The secret that holds a login to a registry. It is sent only to nodes that fetch an image from there.
package enum RegistrySecret {
    private static let label = SecretSpec.registryLabel

    /// The request that stores a login, where `held` is the secret that has the spec's name now.
    ///
    /// - Parameter isUntried: whether the login is to wait beside a stored one.
    package static func storing(_ login: SecretBox, as spec: SecretSpec, held: Secret?, isUntried: Bool) throws(Failure)
        -> Operation
    {
        guard let held else {
            return .putSecret(
                PutSecret {
                    $0.spec = spec
                    $0.value = login
                })
        }
        guard held.spec?.labels[label] == spec.labels[label] else {
            throw Failure(
                .conflict, "secret \(spec.name) exists and is not a login for \((spec.labels[label] ?? "").printable)",
                try: "conclave secret inspect \(spec.name)")
        }
        var replace = ReplaceSecret {
            $0.reference = held.id.description
            $0.value = login
        }
        if isUntried { replace.change = VersionChange { $0.trial = .untried } }
        return .replaceSecret(replace)
    }

    /// The name of the secret that holds the login to a registry or a repository. One that would be too long, as for
    /// Amazon's registries, ends with a hash of the whole.
    package static func secretName(_ source: String, stack: String? = nil) -> String {
        let name = (stack.map { "\($0)_" } ?? "") + "registry-" + String(source.map { ":/".contains($0) ? "-" : $0 })
        guard name.utf8.count > 64 else { return name }
        return "\(name.prefix(50))-\(String(name.stableHash, radix: 36))"
    }

    package static func spec(_ registry: String, _ name: String) -> SecretSpec {
        var spec = SecretSpec()
        spec.name = name
        spec.labels[label] = registry
        return spec
    }

    package static func reference(_ name: String) -> SecretReference {
        SecretReference { $0.secretName = name }
    }

    /// Keeps a service's login while its image stays at the same registry: no other registry is ever sent that login.
    package static func carryOverLogin(_ held: ContainerSpec?, in container: inout ContainerSpec) {
        func host(_ spec: ContainerSpec) -> String { RegistryLogin.host(ImageName(spec.image).registry) }
        let isSame = held.map(host) == host(container)
        container.registry = isSame ? held?.registry : nil
    }
}
