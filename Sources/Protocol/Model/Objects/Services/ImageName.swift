/// The name of an image, as people write it: `[host[:port]/]repository[:tag][@algorithm:digest]`.
public struct ImageName: Hashable, Sendable {
    /// Includes the registry's host, if there is one.
    public var repository: String
    /// `latest` when neither tag nor digest is given.
    public var tag: String?
    /// `sha256:…`; the image that it names never changes.
    public var digest: String?

    /// Splits any text; `isValid` says whether the text is a well-formed name.
    public init(_ text: String) {
        let parts = text.split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false)
        digest = parts.count == 2 ? String(parts[1]) : nil
        let name = parts.first ?? ""
        // A colon before the last slash belongs to the registry's port.
        let last = name.lastIndex(of: "/") ?? name.startIndex
        if let colon = name[last...].lastIndex(of: ":") {
            repository = String(name[..<colon])
            tag = String(name[name.index(after: colon)...])
        } else {
            repository = String(name)
            tag = digest == nil ? "latest" : nil
        }
    }
}

// MARK: - Form

extension ImageName {
    public var isValid: Bool {
        var components = repository.split(separator: "/", omittingEmptySubsequences: false)
        if components.count > 1, Self.isHost(components[0]) { components.removeFirst() }
        return components.allSatisfy(Self.isComponent) && tag.map(Self.isTag) ?? true
            && digest.map(Self.isDigest) ?? true
    }

    /// Lowercase letters and digits, with single separators between them.
    private static func isComponent(_ text: Substring) -> Bool {
        let units = text.utf8
        guard let first = units.first, let last = units.last, isLowercaseOrDigit(first), isLowercaseOrDigit(last) else {
            return false
        }
        return units.allSatisfy { isLowercaseOrDigit($0) || "-_.".utf8.contains($0) } && !text.contains("..")
    }

    /// Whether the text looks like a host: the first part of `library/nginx` does not.
    package static func isHost(_ text: Substring) -> Bool {
        guard text == "localhost" || text.utf8.contains(where: { $0 == 0x2e || $0 == 0x3a }) else { return false }
        let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        guard parts.count == 1 || UInt16(parts[1]) != nil, let first = parts[0].utf8.first else { return false }
        return first.isAlphanumeric
            && parts[0].utf8.allSatisfy { $0.isAlphanumeric || $0 == 0x2d || $0 == 0x2e }
    }

    private static func isTag(_ text: String) -> Bool {
        guard let first = text.utf8.first, text.utf8.count <= 128 else { return false }
        return (first.isAlphanumeric || first == 0x5f)
            && text.utf8.allSatisfy { $0.isAlphanumeric || "-_.".utf8.contains($0) }
    }

    /// `algorithm:` and at least 32 digits, at most 256 bytes in all.
    public static func isDigest(_ text: String) -> Bool {
        let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        guard text.utf8.count <= 256, parts.count == 2, let first = parts[0].utf8.first, first.isAlphanumeric else {
            return false
        }
        return parts[0].utf8.allSatisfy { $0.isAlphanumeric || "+-_.".utf8.contains($0) } && parts[1].utf8.count >= 32
            && parts[1].utf8.allSatisfy { (0x30...0x39).contains($0) || (0x61...0x66).contains($0) }
    }

    private static func isLowercaseOrDigit(_ unit: UInt8) -> Bool {
        (0x30...0x39).contains(unit) || (0x61...0x7a).contains(unit)
    }
}
