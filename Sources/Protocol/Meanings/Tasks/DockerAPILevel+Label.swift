import Model

extension DockerAPILevel {
    /// The service label that sets the level, for clients that know only Docker's fields.
    package static let label = "conclave.docker-api"

    /// The level's name in flags, labels and stack files.
    package var word: String { self == .discover ? "discover" : self == .engine ? "engine" : "default" }

    package init?(word: String) {
        guard let level = [Self.unspecified, .discover, .engine].first(where: { $0.word == word }) else { return nil }
        self = level
    }
}
