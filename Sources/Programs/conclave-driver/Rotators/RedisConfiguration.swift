import Glibc

/// Decides whether `CONFIG REWRITE` is harmless to a Redis server.
///
/// That command writes all users, modules and passwords into the main file, wherever the server got them. At the next
/// start, a user or a module that an `include` or the command line has too is an error; and a password from there would
/// be on disk. Redis does not report where each setting came from, so only the file can show that it has everything
/// already.
struct RedisConfiguration {
    /// The words of each line, without their quotes.
    private let directives: [[String]]

    private static let passwords = ["requirepass", "masterauth", "tls-key-file-pass", "tls-client-key-file-pass"]

    /// `nil`: the server is on another host, or the hook user may not read its file, or the administrator may not ask.
    init?(of server: RedisClient) {
        guard server.isLocal, let path = server.configurationPath else { return nil }
        var facts = stat()
        guard unsafe stat(path, &facts) == 0, facts.st_mode & S_IFMT == S_IFREG,
            let bytes = try? Files.readBytes(at: path)
        else { return nil }
        directives = String(decoding: bytes, as: UTF8.self).lines.compactMap { line in
            let words = line.split(whereSeparator: \.isWhitespace).map { String($0.filter { $0 != "\"" && $0 != "'" }) }
            return words.count > 1 ? [words[0].lowercased()] + words.dropFirst() : nil
        }
    }

    private func values(of name: String) -> [String] { directives.filter { $0[0] == name }.map { $0[1] } }

    /// Counts the modules that came from a file. A built-in one has no path, or in Valkey its name as its path.
    ///
    /// - Parameter words: for each module `name`, its name, `ver`, and from Redis 7 on `path` and its path.
    private static func countLoadedModules(in words: [String]) -> Int {
        words.indices.count { start in
            let module = Array(words[start...].prefix(5))
            guard module[0].hasSuffix("name") else { return false }
            return !(module.count == 5 && module[3].hasSuffix("path") && ["", module[1]].contains(module[4]))
        }
    }

    /// Describes a setting that the server did not get from this file; `nil`: there is none. No password is quoted.
    func foreignPart(of server: RedisClient) throws(Failure) -> String? {
        func words(_ command: String...) throws(Failure) -> [String] {
            try server.answer(to: command).split(separator: "\",").map { String($0.filter { $0 != "\"" }) }
        }
        let named = values(of: "user")
        if let user = try words("ACL", "USERS").first(where: {
            !named.contains($0) && ($0 != "default" || !values(of: "include").isEmpty)
        }) {
            return "its file does not define the user \(user)"
        }
        if Self.countLoadedModules(in: try words("MODULE", "LIST")) > values(of: "loadmodule").count {
            return "it has modules that its file does not load"
        }
        for name in Self.passwords {
            let answer = try words("CONFIG", "GET", name)
            guard answer.count > 1, !answer[1].isEmpty else { continue }
            // The driver has replaced one of its own passwords, and the rewrite is to store the new one.
            if name == "masterauth", values(of: name).last.map(RedisPassword.isInvented) == true { continue }
            // A password with a blank or an escape is taken to be the file's.
            let isPlain = answer[1].allSatisfy { !" \\'".contains($0) }
            if values(of: name).last.map({ isPlain && $0 != answer[1] }) ?? true {
                return "its file does not have its \(name)"
            }
        }
        return nil
    }
}
