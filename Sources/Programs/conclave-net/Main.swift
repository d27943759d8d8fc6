import CSockets
import CommandLine
import Glibc

@main
struct Main {
    enum Work { case showVersion, serveNames, holdPorts, probePaths, showSupportFile }

    static let declaration = Command<Work>(
        "conclave-net", "Answers the DNS queries of a node's tasks, and holds its published ports",
        discussion: """
            Answers the DNS queries of a node's tasks, holds its published ports, and probes its network paths. \
            conclaved starts it when a service needs it; you do not need to run it by hand.

            It starts as root, and switches to the user conclave-net (or "nobody", if that user does not exist) before \
            it reads from the network. It never sees a secret. It keeps running when the daemon stops, reads its \
            instructions from a file in FOLDER, and exits when that folder is removed.
            """,
        flags: [.boolean("version", nil, "Show the version")], action: .showVersion
    ).with(commands: [
        .completion(.showSupportFile),
        Command(
            "names", "Answer DNS queries from the file FOLDER/names",
            discussion: """
                Answer DNS queries over UDP and TCP from the file FOLDER/names. A query's source address selects the \
                networks whose names it sees. Queries for other names are forwarded to the task's own resolvers, or to \
                those in /etc/resolv.conf.
                """,
            arguments: [Argument("FOLDER"), Argument("ADDRESS:PORT")], action: .serveNames),
        Command(
            "ports", "Hold the ports in the file FOLDER/ports",
            discussion: """
                Bind the ports in the file FOLDER/ports so that no other program can use them, and relay their IPv6 \
                clients to the same port of the IPv4 address RELAY_ADDRESS. Ports that are in use are listed in \
                FOLDER/status/held, and tried again every two seconds.
                """,
            arguments: [Argument("FOLDER"), Argument("RELAY_ADDRESS")], action: .holdPorts),
        Command(
            "probes", "Send the probes in the file FOLDER/probes, and answer those of other nodes",
            discussion: """
                Stand in for a task, in a new network namespace that conclaved connects. Answer other nodes' probes, \
                send those in the file FOLDER/probes, and list the ones that came back in FOLDER/status/probed.
                """,
            arguments: [Argument("FOLDER")], action: .probePaths),
    ])

    static func main() { declaration.main(Array(Swift.CommandLine.arguments.dropFirst()), run) }

    private static func run(_ parsed: Parsed<Work>) throws(UsageError) -> String {
        let arguments = parsed.arguments
        switch parsed.command.action {
        case .showVersion, nil: throw parsed.failure("a command is needed: names, ports or probes")
        case .showSupportFile: return try declaration.supportFile(askedBy: parsed)
        case .serveNames:
            let parts = arguments[1].split(separator: ":", omittingEmptySubsequences: false)
            guard parts.count == 2, let port = UInt16(parts[1]), port != 0,
                let local = Endpoint(String(parts[0]), port: port)
            else { throw parsed.failure("\(arguments[1]) is not an IPv4 address and a port", try: "10.0.0.1:5300") }
            serve { () throws(SystemError) in try NameServer.serve(folder: arguments[0], on: local) }
        case .probePaths: serve { () throws(SystemError) in try Prober.serve(folder: arguments[0]) }
        case .holdPorts:
            guard let relay = Endpoint(arguments[1], port: 0), !relay.isIPv6 else {
                throw parsed.failure("\(arguments[1]) is not an IPv4 address")
            }
            serve { () throws(SystemError) in try PortHolder.serve(folder: arguments[0], relayingTo: relay) }
        }
    }

    private static func serve(_ work: () throws(SystemError) -> Void) -> Never {
        signal(SIGPIPE, SIG_IGN)
        cs_raise_descriptor_limit()
        do { try work() } catch { logProblem("\(error)") }
        exit(1)
    }
}
