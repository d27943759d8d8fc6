import Bytes
import CommandLine
import Glibc
import HTTPServing
import Linux
import Meanings
import Model
import Platform
import VolumePlugin

@main
struct Main {
    enum Work { case serve, showSupportFile }

    static let declaration = Command<Work>(
        "conclave-volumes", "Provides a grant's folder to Docker and Podman containers as a volume",
        discussion: """
            Provides a grant's folder to Docker and Podman containers, as a volume with the volume driver "conclave". \
            A volume uses the grant in its "grant" option or, without that option, the grant with the same name as the \
            volume.

            The plugin asks the daemon where the folder is, and passes the path to the engine. It holds no keys and \
            never sees a value. Under systemd, "volume-plugin = on" in conclaved.conf turns it on. Otherwise start it \
            before the engine.
            """,
        flags: [
            .text(
                "listen", nil, "string", "Socket to serve on, unless systemd passes one",
                defaultValue: "unix:///run/docker/plugins/\(GrantedFolder.driver).sock"),
            .text(
                "state-dir", nil, "path", "Folder in which the plugin records the names of its volumes",
                defaultValue: "/var/lib/conclave-volumes"),
            .number("wait", nil, "Seconds that a mount waits for its values, from 1 to 60", defaultValue: "3"),
            .text(
                "host", "H", "string", "The daemon's socket for grants",
                defaultValue: "unix:///run/conclave/\(GrantedFolder.socketName)"),
            .boolean("version", nil, "Show the version"),
        ], action: .serve
    ).with(commands: [
        .completion(.showSupportFile)
    ])

    static func main() { declaration.main(programArguments(), answer) }

    /// The output of a command line; does not return if the line asks to serve.
    private static func answer(_ parsed: Parsed<Work>) throws(UsageError) -> String {
        guard parsed.command.action == .showSupportFile else { try serve(parsed) }
        return try declaration.supportFile(askedBy: parsed)
    }

    private static func serve(_ parsed: Parsed<Work>) throws(UsageError) -> Never {
        func socketPath(_ option: String) throws(UsageError) -> String {
            let text = parsed.text(option) ?? ""
            guard case .unix(let path)? = SocketAddress(text) else {
                throw parsed.failure(text, of: option, "must be the path of a socket")
            }
            return path
        }
        guard let wait = parsed.number("wait"), (1...60).contains(wait) else {
            throw parsed.failure(parsed.text("wait") ?? "", of: "wait", "must be from 1 to 60")
        }
        let path = try socketPath("listen")
        let host = try socketPath("host")
        let loop = Loop()
        do throws(SystemError) {
            let plugin = try Plugin(
                loop, host: "unix://\(host)", records: VolumeRecords(in: parsed.text("state-dir") ?? ""),
                wait: .seconds(wait))
            try HTTPServer(
                loop, socket: listeningSocket(at: path), bodyBytes: VolumeDriver.callBytes, handler: plugin.serve)
        } catch {
            writeText("\(declaration.name): can't \(error)\n", to: STDERR_FILENO)
            exit(1)
        }
        while true { loop.run() }
    }

    private static func listeningSocket(at path: String) throws(SystemError) -> OwnedDescriptor {
        // sd_listen_fds(3).
        if environmentVariable("LISTEN_PID") == "\(getpid())", environmentVariable("LISTEN_FDS") == "1" {
            return OwnedDescriptor(3)
        }
        try LinuxFiles().makeFolderWithParents(
            String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)]), mode: 0o700)
        let socket = try Loop.openListeningSocket(.unix(path: path), ListenOptions())
        writeText("serving on \(socket.address)\n", to: STDERR_FILENO)
        return socket.descriptor
    }
}
