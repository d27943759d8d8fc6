import Meanings
import Model
import Text

extension PreparedTask {
    /// Reads the engine's description of the image `name`.
    package init(dockerJSON image: JSON, name: ImageName) {
        self.init()
        let digests = (image["RepoDigests"]?.array ?? []).compactMap { $0.string }
        imageDigest =
            name.digest.map { "\(name.repository)@\($0)" } ?? name.digest(among: digests) ?? image["Id"]?.string ?? ""
        hasImageVolume = image["Config"]?["Volumes"]?.object?.isEmpty == false
        // Podman has it at the top.
        health = (image["Healthcheck"] ?? image["Config"]?["Healthcheck"]).flatMap { HealthCheck(dockerJSON: $0) }
    }
}

extension JSON {
    /// Whether an engine's description is that of the image which a `TaskStatus.imageDigest` names.
    package func isImage(_ reported: String) -> Bool {
        let digest = ImageName(reported).digest ?? reported
        return self["Id"]?.string == digest
            || (self["RepoDigests"]?.array ?? []).contains { ImageName($0.string ?? "").digest == digest }
    }
}
