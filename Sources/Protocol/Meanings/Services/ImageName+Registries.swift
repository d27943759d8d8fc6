import Model

extension ImageName {
    /// The reference that the engine is asked for: a digest takes precedence over the tag.
    public var reference: String {
        digest.map { "\(repository)@\($0)" } ?? "\(repository):\(tag ?? "latest")"
    }

    /// The image as the user named it, with `digest` appended unless the name has a digest or `digest` is empty.
    public static func pinned(_ image: String, _ digest: String) -> String {
        digest.isEmpty || ImageName(image).digest != nil ? image : "\(image)@\(digest)"
    }

    /// The name of Docker's default registry.
    public static let usualRegistry = "docker.io"

    /// The host of the image's registry, with the port if there is one.
    public var registry: String {
        guard let slash = repository.firstIndex(of: "/"), Self.isHost(repository[..<slash]) else {
            return Self.usualRegistry
        }
        return String(repository[..<slash])
    }

    /// The digest of this repository among the engine's digests of an image. Engines either write the registry's name
    /// in full or omit the default one.
    public func digest(among digests: [String]) -> String? {
        func name(_ entry: String) -> Substring { entry.prefix { $0 != "@" } }
        return digests.first { Self.familiar(name($0)) == Self.familiar(repository[...]) }
            ?? digests.first { name($0).hasSuffix("/" + repository) } ?? digests.first
    }

    /// Whether an engine's own name for an image is this one's repository, which the engine may have written in full.
    package func hasRepository(of other: ImageName) -> Bool {
        Self.familiar(other.repository[...]) == Self.familiar(repository[...])
            || other.repository.hasSuffix("/" + repository)
    }

    /// A repository without the default registry and `library/`.
    private static func familiar(_ repository: Substring) -> Substring {
        var short = repository
        for usual in ["\(usualRegistry)/", "library/"] where short.hasPrefix(usual) { short.removeFirst(usual.count) }
        return short
    }
}
