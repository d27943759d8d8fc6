import Bytes
import CommandLine
import Glibc
import Model
import Wire

/// `conclave swarm`.
enum SwarmCommands {
    static let group: Verb = Verb(
        "swarm", "Create, join or leave a cluster", commands: [initialise, join, token, leave],
        refusedCommands: DockerHabits.swarm)

    private static let advertise = Flag.text(
        "advertise-addr", nil, "string",
        "Address at which other nodes reach this one: an IP address, host name or interface, with or without :PORT",
        aliases: ["advertise"])
    private static let availability = Flag.text(
        "availability", nil, "string", "Whether the node takes tasks: \"active\", \"pause\" or \"drain\"",
        standard: "active"
    ).offering([.availabilities])
    private static let name = Flag.text("name", nil, "string", "Name of the node (default the host name)")

    /// The options that describe a node when it enters a cluster.
    static let placeFlags = [advertise, availability, name]

    private static let initialise: Verb = Verb(
        "init", "Create a cluster with this node as its first manager",
        discussion: """
            Create a cluster with this node as its first manager.

            Without --advertise-addr the node advertises this host's IP address; of several, the one on the default route. \
            The command prints the line that joins a worker. The token in that line is a secret.
            """,
        flags: placeFlags,
        refused: ["force-new-cluster": "stop conclaved, then run conclaved recover --force-new-cluster"]
    ) { session throws(Failure) in
        var request = InitCluster()
        request.advertise = session.parsed.text("advertise-addr") ?? ""
        request.availability = try NodeCommands.availability(session.parsed.text("availability"))
        request.name = session.parsed.text("name") ?? ""
        let joined = try joinedNode(try session.askDaemon(.initCluster(request)), session)
        session.print("Swarm initialized: current node (\(joined.nodeID)) is now a manager.\n")
        if let token = joined.workerToken {
            session.print("To add a worker to this swarm, run the following command:\n")
            session.printJoinCommand(token)
            session.print("")
        }
        session.print(
            """
            To add a manager to this swarm, run 'conclave swarm join-token manager' and
            follow the instructions.
            """)
        return 0
    }

    private static let join: Verb = Verb(
        "join", "Join a cluster as a worker or a manager",
        discussion: """
            Join a cluster as a worker or a manager.

            The token decides the role. The command returns once the node has heard from the leader.

            Every process of this host can read a token on the command line; "--token -" reads the token from standard \
            input instead.
            """,
        examples: [Example("conclave swarm join --token CNCLT-1-w-… 10.0.0.11:7377", "Join as a worker")],
        flags: placeFlags + [
            .text("token", nil, "string", "Join token; \"-\" reads it from standard input")
        ],
        arguments: [Argument("HOST:PORT", .several)]
    ) { session throws(Failure) in
        guard let token = session.parsed.text("token"), !token.isEmpty else {
            throw Failure(
                .invalid, "a token is needed to join", try: "on a manager: conclave swarm join-token worker")
        }
        var request = JoinCluster()
        request.token = try readToken(token)
        request.managers = session.parsed.arguments
        request.advertise = session.parsed.text("advertise-addr") ?? ""
        request.availability = try NodeCommands.availability(session.parsed.text("availability"))
        request.name = session.parsed.text("name") ?? ""
        Output.leaveOnInterrupt(
            saying: "\nThe daemon keeps trying to join until --timeout is over; see \"conclave status\".\n")
        let joined = try joinedNode(try session.askDaemon(.joinCluster(request)), session)
        session.print("This node joined a swarm as a \(joined.role == .manager ? "manager" : "worker").")
        return 0
    }

    private static let token: Verb = Verb(
        "join-token", "Show or change a join token",
        discussion: "Show the command and token with which a host joins as a worker or as a manager.",
        flags: [
            .truth("quiet", "q", "Show the token only"),
            .truth("rotate", nil, "Create a new token first; the old token stops working"),
        ],
        arguments: [Argument("worker|manager", offering: [.roles])]
    ) { session throws(Failure) in
        var request = GetJoinToken()
        request.rotate = session.parsed.has("rotate")
        let role = session.parsed.arguments[0]
        switch role {
        case "worker": request.role = .worker
        case "manager": request.role = .manager
        default: throw Failure(.invalid, "unknown role \(role)", try: "worker or manager")
        }
        guard case .token(let shown)? = try session.askDaemon(.getJoinToken(request)).result else { throw .unexpected }
        if session.parsed.has("quiet") {
            session.printToken(shown)
            session.print("")
            return 0
        }
        if request.rotate { session.print("Successfully rotated \(role) join token.\n") }
        session.print("To add a \(role) to this swarm, run the following command:\n")
        session.printJoinCommand(shown)
        session.print("")
        return 0
    }

    private static let leave: Verb = Verb(
        "leave", "Leave the cluster and erase this node's copy of its state",
        flags: [.truth("force", "f", "Leave even if the cluster loses its quorum, or this is its last manager")]
    ) { session throws(Failure) in
        _ = try session.askDaemon(.leaveCluster(LeaveCluster { $0.force = session.parsed.has("force") }))
        session.print("Node left the swarm.")
        return 0
    }

    /// The joined node in a reply; prints the daemon's warning about its address, if any.
    static func joinedNode(_ reply: Reply, _ session: Session) throws(Failure) -> Joined {
        guard case .joined(let joined)? = reply.result else { throw .unexpected }
        session.printWarning(reply.warning)
        return joined
    }

    private static func readToken(_ text: String) throws(Failure) -> SecretBox {
        guard text == "-" else {
            let bytes = Array(text.utf8)
            return SecretBox(unsafe SecretBytes(count: bytes.count) { unsafe $0.copyBytes(from: bytes) })
        }
        let read = try ValueInput.secret("-", asking: "Token: ")
        // The newline that `echo` adds is not part of the token.
        let count = unsafe read.borrow { bytes in
            unsafe bytes.count
                - (bytes.reversed().prefix { $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r") }.count)
        }
        guard count > 0 else { throw Failure(.invalid, "error reading from STDIN: data is empty") }
        return SecretBox(
            unsafe read.borrow { unsafe SecretBytes(copying: UnsafeRawBufferPointer(rebasing: $0[..<count])) })
    }
}

extension Session {
    /// Prints a token, which is meant to be shown, without copying it in memory.
    func printToken(_ token: ShownToken) {
        unsafe token.token?.borrow { bytes in
            var offset = 0
            while offset < bytes.count {
                let count = unsafe write(
                    STDOUT_FILENO, bytes.baseAddress.map { unsafe $0 + offset }, bytes.count - offset)
                if count < 0, errno != EINTR, errno != EAGAIN { exit(1) }
                offset += max(0, count)
            }
        }
    }

    /// Prints the indented join command for a token, with a warning if it can't work on another host.
    func printJoinCommand(_ token: ShownToken) {
        printText("    conclave swarm join --token ")
        printToken(token)
        // Brackets are a pattern to zsh.
        print(token.address.hasPrefix("[") ? " '\(token.address)'" : " \(token.address)")
        guard SocketAddress(token.address)?.isLoopback == true else { return }
        printNote("")
        printWarning(
            """
            \(token.address) is a loopback address, so other hosts can't join.
            To let them, restart conclaved with --advertise and an address that they reach.
            """)
    }
}
