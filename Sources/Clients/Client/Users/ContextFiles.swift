import Bytes
import Glibc
import Identity
import Linux
import Model
import Platform

/// The contexts of the account that runs this program: a file each in `~/.config/conclave/contexts`.
package struct ContextFiles {
    private let home: String
    private let files = LinuxFiles()

    /// Stands for the control socket.
    package static let defaultName = "default"

    package init() {
        let configured = environmentVariable("XDG_CONFIG_HOME").flatMap { $0.hasPrefix("/") ? $0 : nil }
        let account = unsafe getpwuid(getuid()).map { unsafe String(cString: $0.pointee.pw_dir) }
        home = (configured ?? (environmentVariable("HOME") ?? account ?? "") + "/.config") + "/conclave"
    }

    private var folder: String { "\(home)/contexts" }
    private var choicePath: String { "\(home)/context" }

    package var names: [String] {
        ((try? files.list(folder)) ?? []).filter { (try? Self.checkName($0)) != nil }.sorted()
    }

    /// The context that commands use by default; `nil`: the control socket.
    package var selected: String? {
        let text = (try? files.read(choicePath, limit: 256)).map { String(decoding: $0, as: UTF8.self) }
        return text?.split(whereSeparator: \.isWhitespace).first.map(String.init)
    }

    package static func checkName(_ name: String) throws(Failure) {
        let isPlain = name.unicodeScalars.allSatisfy {
            $0.isASCII && ($0.properties.isAlphabetic || "0123456789-_.@".unicodeScalars.contains($0))
        }
        guard isPlain, (1...128).contains(name.utf8.count), name.first != ".", name != defaultName else {
            throw Failure(
                .invalid, "that is not the name of a context", try: "letters, digits and -_.@, other than default")
        }
    }

    package func readContext(_ name: String) throws(Failure) -> UserContext {
        try Self.checkName(name)
        let path = "\(folder)/\(name)"
        let text: Bytes
        do throws(SystemError) { text = try files.read(path, limit: 2 * UserContext.maxTextBytes) } catch {
            guard error.code == ENOENT else {
                throw Failure(.invalid, "context \(name) can't be read", why: "\(error)")
            }
            throw Failure(
                .notFound, "context \(name) not found", try: "conclave context ls, or conclave context use default")
        }
        do throws(Failure) { return try UserContext(parsing: text.array, as: .credential) } catch {
            throw Failure(
                .invalid, "\(path) is not a context", why: error.why, try: "conclave login with a new invitation")
        }
    }

    package func saveContext(_ context: UserContext, as name: String) throws(Failure) {
        try Self.checkName(name)
        try write(context.text(as: .credential), to: "\(folder)/\(name)")
    }

    /// Fails where `saveContext` would, so that no invitation is used up for a key that can't be kept.
    package func checkWritable() throws(Failure) {
        try write("", to: "\(folder)/.trial")
        _ = unsafe unlink("\(folder)/.trial")
    }

    /// - Parameter name: `nil`: the control socket.
    package func selectContext(_ name: String?) throws(Failure) {
        guard let name else { return try remove(choicePath) }
        _ = try readContext(name)
        try write(name, to: choicePath)
    }

    package func removeContext(_ name: String) throws(Failure) {
        try Self.checkName(name)
        guard names.contains(name) else {
            throw Failure(.notFound, "context \(name) not found", try: "conclave context ls")
        }
        if selected == name { try selectContext(nil) }
        try remove("\(folder)/\(name)")
    }

    private func write(_ line: String, to path: String) throws(Failure) {
        do throws(SystemError) {
            try files.makeFolderWithParents(folder, mode: 0o700)
            try files.replace(path, with: Bytes(utf8: line + "\n"), mode: 0o600)
        } catch {
            throw Failure(
                .unspecified, "nothing can be saved in \(folder)", why: "\(error)",
                try: "another folder in XDG_CONFIG_HOME")
        }
    }

    private func remove(_ path: String) throws(Failure) {
        guard unsafe unlink(path) != 0, errno != ENOENT else { return }
        throw Failure(.unspecified, "\(path) can't be removed", why: errorText(errno))
    }
}
