import CommandLine
import Compose
import Glibc
import Model
import Text

/// Finds the compose files of a command that has no `-c`, as Compose does.
enum StackFileSearch {
    private static let names = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"]
    private static let overrides = ["compose", "docker-compose"].flatMap {
        ["\($0).override.yml", "\($0).override.yaml"]
    }

    /// - Parameter variables: those of the environment and the current folder's `.env`.
    static func findPaths(variables: [String: String]) throws(Failure) -> [String] {
        let separator = variables["COMPOSE_PATH_SEPARATOR"]?.first ?? ":"
        var paths = (variables["COMPOSE_FILE"] ?? "").split(separator: separator).map(String.init)
        if paths.isEmpty {
            guard let first = names.first(where: exists) else {
                throw Failure(
                    .invalid, "please specify a compose file (with --compose-file)",
                    why: "this folder has no compose.yaml, compose.yml or docker-compose.yml",
                    try: names.map(SecureCommand.newPath).first(where: exists).map { "-c \($0)" } ?? "")
            }
            paths = [first] + overrides.filter(exists).prefix(1)
        }
        let secured = paths.map { exists(SecureCommand.newPath(for: $0)) ? SecureCommand.newPath(for: $0) : $0 }
        guard let (plain, copy) = zip(paths, secured).first(where: { $0 != $1 }) else { return paths }
        throw Failure(
            .invalid, "please choose between \(plain.printable) and \(copy.printable) (with --compose-file)",
            why: "the first would put the passwords back in plain text",
            try: secured.map { "-c \($0.printable)" }.joined(separator: " "))
    }

    private static func exists(_ path: String) -> Bool { unsafe access(path, F_OK) == 0 }
}
