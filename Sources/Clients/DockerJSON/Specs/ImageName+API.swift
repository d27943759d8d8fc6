import Meanings
import Model

extension ImageName {
    /// The image that stands for a host program, since Docker's clients need one. No registry has this name.
    package static let hostProgram = "conclave.invalid/host-program:latest"

    /// The name without its digest, as the docker command rewrites it before every update.
    package var familiarTagged: ImageName {
        var name = self
        for usual in ["index.\(Self.usualRegistry)/", "\(Self.usualRegistry)/"] where repository.hasPrefix(usual) {
            name.repository.removeFirst(usual.count)
        }
        if name.repository.hasPrefix("library/") { name.repository.removeFirst("library/".count) }
        // In docker.io/example.com/app, example.com is not a registry.
        if name.registry != Self.usualRegistry { name.repository = repository }
        name.tag = tag ?? "latest"
        name.digest = nil
        return name
    }

    /// Whether this names a spec's image, with or without the digest that the cluster found for it.
    package func means(_ image: String, resolvedTo found: String = "") -> Bool {
        let held = ImageName(image)
        return familiarTagged == held.familiarTagged
            && (digest == held.digest || held.digest == nil && !found.isEmpty && digest == found)
    }
}
