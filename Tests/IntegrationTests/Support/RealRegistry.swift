import Foundation

/// The registry at 127.0.0.1 of a test's engine. It serves `busybox:1` to logged-in users; the image's `EDITION` is 1.
final class RealRegistry {
    /// `127.0.0.1:25108`.
    let host: String
    private let process = Process()
    private let input = Pipe()
    private let output = Pipe()
    private let log: URL

    init(_ engine: RealEngine, user: String, password: String) throws {
        let port = try String(contentsOfFile: "\(engine.folder)/registry", encoding: .utf8)
        host = "127.0.0.1:\(port)"
        log = URL(filePath: "\(engine.folder)/registry.log")
        let script = URL(filePath: #filePath).deletingLastPathComponent()
            .appending(path: "../../../Tools/Fixtures/registry").standardized.path
        let line = engine.line(script, [port, log.path])
        process.executableURL = URL(filePath: line.program)
        process.arguments = line.arguments
        // A daemon that inherited the pipe would keep it open, and the registry would never stop.
        _ = fcntl(input.fileHandleForWriting.fileDescriptor, F_SETFD, FD_CLOEXEC)
        process.standardInput = input
        process.standardOutput = output
        try process.run()
        try input.fileHandleForWriting.write(contentsOf: Data("\(user) \(password)\n".utf8))
        try hear("ready")
    }

    /// Points the tag to the next edition of the image.
    func moveTag() throws {
        try input.fileHandleForWriting.write(contentsOf: Data("\n".utf8))
        try hear("moved")
    }

    /// Makes the registry refuse every further manifest with 429.
    func limitRate() throws {
        try input.fileHandleForWriting.write(contentsOf: Data("limit\n".utf8))
        try hear("limited")
    }

    /// The variables of a user whose login is in a credential helper, which is written to `folder`.
    func helperLogin(user: String, password: String, in folder: String) throws -> [String: String] {
        let script = """
            #!/bin/sh
            [ "$1 $(cat)" = "get \(host)" ] || { echo credentials not found in native keychain; exit 1; }
            echo '{"Username": "\(user)", "Secret": "\(password)"}'
            """
        let helper = "\(folder)/docker-credential-test"
        try Data(script.utf8).write(to: URL(filePath: helper))
        try FileManager.default.setAttributes([.posixPermissions: 0o700], ofItemAtPath: helper)
        try Data(#"{"credsStore": "test"}"#.utf8).write(to: URL(filePath: "\(folder)/config.json"))
        return ["DOCKER_CONFIG": folder, "PATH": "\(folder):/usr/bin:/bin"]
    }

    /// The digest to which the tag now points.
    func digest(user: String, password: String) throws -> String {
        let answer = try run(
            "/usr/bin/curl", ["-sI", "-u", "\(user):\(password)", "http://\(host)/v2/busybox/manifests/1"])
        let name = "Docker-Content-Digest: "
        guard let line = answer.output.split(whereSeparator: \.isNewline).first(where: { $0.hasPrefix(name) }) else {
            throw TestFailure("Tools/Fixtures/registry at \(host) gives no digest for busybox:1: \(answer.all)")
        }
        return String(line.dropFirst(name.count))
    }

    private func hear(_ word: String) throws {
        let said = String(decoding: output.fileHandleForReading.readData(ofLength: word.count + 1), as: UTF8.self)
        guard said == word + "\n" else {
            let end = process.isRunning ? "it runs" : "it ended with \(process.terminationStatus)"
            throw TestFailure("Tools/Fixtures/registry does not say \(word) at \(host): \(end), \(said)")
        }
    }

    /// The requests that the registry has served: `200 GET /v2/…`.
    var requests: [String] {
        ((try? String(contentsOf: log, encoding: .utf8)) ?? "").split(separator: "\n").map(String.init)
    }

    /// Creates a folder for `DOCKER_CONFIG` below `folder`, as `docker login` would leave it.
    func login(user: String, password: String, in folder: String) throws -> String {
        let path = "\(folder)/docker-\(UUID().uuidString)"
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        let auth = Data("\(user):\(password)".utf8).base64EncodedString()
        try Data(#"{"auths": {"\#(host)": {"auth": "\#(auth)"}}}"#.utf8).write(to: URL(filePath: "\(path)/config.json"))
        return path
    }

    /// Stops the registry by closing its standard input.
    func stop() {
        try? input.fileHandleForWriting.close()
        process.waitUntilExit()
    }
}
