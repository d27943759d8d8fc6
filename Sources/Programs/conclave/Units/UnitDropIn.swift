import Meanings
import Model
import Text

/// The file that gives a service of systemd a grant's folder.
struct UnitDropIn {
    enum Way {
        /// The folder itself, at that path.
        case bind(target: String)
        /// Copies of those files, which systemd makes at each start.
        case credentials([String])
    }

    let grant: String
    /// With its suffix.
    let unit: String

    private static let otherKinds: Set<Substring> = [
        "automount", "device", "mount", "path", "scope", "slice", "socket", "swap", "target", "timer",
    ]

    init(grant: String, unit: String) throws(Failure) {
        try GrantPosition(grant: grant).checkNames()
        guard Self.isPlain(unit, with: ":\\"), unit.first != ".", unit.first != "@", unit.utf8.count <= 240,
            unit.split(separator: ".").dropFirst().last.map(Self.otherKinds.contains) != true
        else {
            throw Failure(
                .invalid, "\"\(unit.printable)\" is not the name of a service", try: "a name such as nginx.service")
        }
        self.grant = grant
        self.unit = unit.hasSuffix(".service") ? unit : unit + ".service"
    }

    var directory: String { "/etc/systemd/system/\(unit).d" }
    var path: String { "\(directory)/conclave-\(grant).conf" }

    /// - Parameter present: the unit's files, as `systemctl cat` shows them.
    func text(_ way: Way, folder: String, beside present: String) throws(Failure) -> String {
        try Self.checkPath(folder)
        let others = otherLines(in: present)
        var lines: [String] = []
        switch way {
        case .bind(let given):
            try Self.checkPath(given)
            let target = "/" + given.split(separator: "/").joined(separator: "/")
            if let other = others.first(where: { $0.hasPrefix("Bind") && $0.hasSuffix(":\(target)") }) {
                throw Failure(
                    .conflict, "\(unit) has another folder at \(target)", why: other.printable, try: "--target PATH")
            }
            lines = ["BindReadOnlyPaths=\(folder):\(target)"]
        case .credentials(let files):
            for file in files {
                try Self.checkPath("\(folder)/\(file)")
                if let other = others.first(where: { $0.hasPrefix("LoadCredential=\(file):") }) {
                    throw Failure(
                        .conflict, "\(unit) has another credential \(file)", why: other.printable,
                        try: "remove that line, or give the file another target in the grant")
                }
                lines.append("LoadCredential=\(file):\(folder)/\(file)")
            }
        }
        let gate = GrantedFolder.gateUnit(of: grant)
        let head = [
            "# Written by \"conclave grant attach\".", "[Unit]", "Requires=\(gate)", "After=\(gate)", "", "[Service]",
        ]
        return (head + lines).map { $0 + "\n" }.joined()
    }

    /// The lines of all files but this one.
    private func otherLines(in present: String) -> [String] {
        var isOwn = false
        return present.split(whereSeparator: \.isNewline).map(String.init).filter { line in
            if line.hasPrefix("# /") { isOwn = line == "# \(path)" }
            return !isOwn
        }
    }

    /// systemd gives spaces, quotes, colons and percent signs a meaning, and another in each setting.
    static func checkPath(_ path: String) throws(Failure) {
        let parts = path.split(separator: "/")
        guard path.hasPrefix("/"), isPlain(path, with: "/+"), !parts.isEmpty, !parts.contains("."),
            !parts.contains("..")
        else {
            throw Failure(
                .invalid, "\"\(path.printable)\" can't be used in a unit",
                try: "an absolute path whose parts are names of [a-zA-Z0-9-_.@+]")
        }
    }

    private static func isPlain(_ text: String, with more: String) -> Bool {
        !text.isEmpty && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || ("-_.@" + more).contains($0)) }
    }
}
