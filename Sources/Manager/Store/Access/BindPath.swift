import Model

/// A path of the hosts that a stack may be allowed to mount.
struct BindPath: Equatable {
    let parts: [String]
    let isReadOnly: Bool

    /// The only placeholder that can't put `../` into a path.
    private static let slot = "{{.Task.Slot}}"
    private static let systemPaths = [
        "bin", "boot", "dev", "etc", "lib", "lib32", "lib64", "proc", "root", "run", "sbin", "sys", "usr", "var/lib",
        "var/run", "var/spool",
    ].map { $0.split(separator: "/").map(String.init) }

    /// `nil`: the path is relative, has `..`, or has a placeholder that could give anything.
    init?(_ path: String, isReadOnly: Bool) {
        parts = path.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }.filter {
            $0 != "."
        }
        self.isReadOnly = isReadOnly
        let hasOtherBraces = parts.contains {
            $0.split(separator: Self.slot).contains { $0.utf8.contains(UInt8(ascii: "{")) }
        }
        // An engine would read what follows a colon as options.
        guard path.begins(with: "/"), Mount.isPlainPath(path), !parts.contains(".."), !hasOtherBraces,
            !path.utf8.contains(UInt8(ascii: ":"))
        else {
            return nil
        }
    }

    /// Reads `PATH` or `PATH:ro`.
    init?(_ text: String) {
        self.init(text.hasSuffix(":ro") ? String(text.dropLast(3)) : text, isReadOnly: text.hasSuffix(":ro"))
    }

    var path: String { "/" + parts.joined(separator: "/") }
    var text: String { isReadOnly ? path + ":ro" : path }

    /// Whether the path is in or above a folder through which a task could take over its host.
    var isOfSystem: Bool {
        text != "/etc/localtime:ro" && Self.systemPaths.contains { zip($0, parts).allSatisfy(Self.mayBeSame) }
    }

    func allows(_ other: BindPath) -> Bool { parts == other.parts && (!isReadOnly || other.isReadOnly) }

    /// Whether a task with this mount could plant a link on the way to `other`.
    func canRedirect(_ other: BindPath) -> Bool {
        !isReadOnly && parts.count < other.parts.count && zip(parts, other.parts).allSatisfy(Self.mayBeSame)
    }

    private static func mayBeSame(_ one: String, _ other: String) -> Bool {
        guard one.contains(slot) || other.contains(slot) else { return one == other }
        let (left, right) = (one.prefix { $0 != "{" }, other.prefix { $0 != "{" })
        // A slot is a number, or the ID of a node.
        func fills(_ start: Substring, _ name: Substring) -> Bool {
            name.hasPrefix(start) && (name.dropFirst(start.count).first?.isNumber ?? true)
        }
        return one.contains(slot) && fills(left, right) || other.contains(slot) && fills(right, left)
    }
}
