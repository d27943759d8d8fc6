import Wire

/// The name of a place: a named volume, or the absolute path of a writable bind mount.
package struct PlaceName: CustomStringConvertible {
    private let name: String

    package init(_ name: String) { self.name = name }

    package var isPath: Bool { name.utf8.first == UInt8(ascii: "/") }

    /// `volume db` or `folder /srv/db`.
    package var description: String { "\(isPath ? "folder" : "volume") \(name)" }

    /// A path without empty parts, so that one folder has one name.
    package static func normalised(path: String) -> String {
        "/" + path.split(separator: "/").filter { $0 != "." }.joined(separator: "/")
    }
}
