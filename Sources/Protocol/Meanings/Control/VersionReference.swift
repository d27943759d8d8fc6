import Model

/// `NAME`, or `NAME@3` for one version of a secret or config.
package struct VersionReference {
    package let name: String
    /// 0: none is named.
    package let number: UInt64

    /// - Throws: `invalid` for anything but a positive number after the `@`.
    package init(_ text: String) throws(Failure) {
        let parts = text.split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false)
        name = String(parts[0])
        number = parts.count == 2 ? UInt64(parts[1].drop { $0 == "v" }) ?? 0 : 0
        guard parts.count == 1 || number > 0 else {
            throw Failure(.invalid, "invalid version '\(parts[1])' of \(name)", try: "write \(name)@3")
        }
    }

    /// The named version of an object, or else `usual`.
    ///
    /// - Throws: `notFound`.
    package func version(of object: some Versioned, else usual: UInt64) throws(Failure) -> StoredVersion {
        guard let version = object[version: number == 0 ? usual : number] else {
            throw Failure(
                .notFound, "\(object.source.kind) \(object.name) has no version \(number)",
                try: "conclave \(object.source.kind) history \(object.name)")
        }
        return version
    }
}
