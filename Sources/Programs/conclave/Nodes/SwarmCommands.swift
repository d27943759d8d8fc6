import Bytes
import CommandLine
import Glibc
import Meanings
import Model
import Text
import Wire

/// `conclave swarm`.
enum SwarmCommands {
    static let group: Verb = Verb(
        "swarm", "Create, join, change or leave a cluster",
        commands: [
            KeyCommands.root, initialise, join, token, leave, RecoveryKeyCommand.command, KeyCommands.rotate,
            LockCommands.unlock,
            LockCommands.unlockKey, LockCommands.unlockCommand, update,
        ], refusedCommands: DockerHabits.swarm)

    private static let advertise = Flag.text(
        "advertise-addr", nil, "string",
        "Address at which other nodes reach this one: an IP address, host name or interface, with or without :PORT")
    private static let availability = Flag.text(
        "availability", nil, "string", "Whether the node accepts tasks: \"active\", \"pause\" or \"drain\"",
        defaultValue: "active"
    ).offering([.availabilities])
    private static let name = Flag.text("name", nil, "string", "Name of the node (default the host name)")

    /// The options that describe a node when it enters a cluster.
    static let nodeFlags = [advertise, availability, name]

    private static let initialise: Verb = Verb(
        "init", "Create a cluster with this node as its first manager",
        discussion: """
            Create a cluster with this node as its first manager.

            Without --advertise-addr the node advertises this host's IP address; if the host has several, it uses the \
            one on the default route. The output includes the command that joins a worker. The token in that command \
            is a secret.

            On a terminal, the command also shows a recovery key, and asks for it again. From then on, each manager keeps \
            a backup that this key opens. A script runs "conclave swarm recovery-key --save FILE" instead.

            With --autolock a manager that restarts must be unlocked: by the other managers, or with the unlock key \
            that this command prints.
            """,
        examples: [Example("conclave swarm init --autolock", "Keep no unencrypted key on a manager's disk")],
        flags: nodeFlags + ClusterSettings.flags,
        refused: DockerHabits.settingFlags.merging([
            "force-new-cluster": "stop conclaved, then run conclaved recover --force-new-cluster"
        ]) { first, _ in first }
    ) { session throws(Failure) in
        var request = InitCluster()
        request.advertise = session.parsed.text("advertise-addr") ?? ""
        request.availability = try NodeCommands.availability(session.parsed.text("availability"))
        request.name = session.parsed.text("name") ?? ""
        request.settings = try ClusterSettings.change(session, isNewCluster: true)
        let joined = try joinedNode(try session.askShowingProgress(.initCluster(request)))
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
        if let key = joined.unlockKey { LockCommands.printUnlockBlock(key, under: "", session) }
        try RecoveryKeyCommand.offerKey(session)
        return 0
    }

    private static let update: Verb = Verb(
        "update", "Change the cluster's settings",
        discussion: """
            Change the cluster's settings. Settings that you do not pass stay as they are.

            When you turn autolock on, the command prints the unlock key. A passphrase can also unlock managers, and \
            is never stored. A new --cert-expiry applies only to certificates issued from now on, and new address \
            pools only to networks created from now on. A new --node-addr-pool interrupts traffic between nodes for a \
            few seconds.
            """,
        examples: [
            Example("conclave swarm update --autolock=true", "Have a person unlock the managers after a power cut"),
            Example("conclave swarm update --cert-expiry 24h", "Issue certificates for one day"),
        ],
        flags: ClusterSettings.flags + [
            .boolean("remove-passphrase", nil, "Remove the passphrase, so that it no longer unlocks managers")
        ],
        refused: DockerHabits.settingFlags
    ) { session throws(Failure) in
        guard let change = try ClusterSettings.change(session, isNewCluster: false) else {
            throw Failure(.invalid, "there is nothing to change", try: "conclave swarm update --help")
        }
        // A script that repeats its settings must not print the key into its log each time.
        let isLocking = change.autolock == true ? try session.leaderStatus().keys?.autolock != true : false
        _ = try session.askDaemon(.changeCluster(change))
        session.print("Swarm updated.")
        if isLocking {
            try LockCommands.showUnlockKey(session, isNew: true)
        } else if change.autolock != nil || change.peerUnlock != nil || change.passphrase != nil
            || change.removePassphrase || change.defaultLock != nil
        {
            LockCommands.awaitLock(session)
        }
        return 0
    }

    private static let join: Verb = Verb(
        "join", "Join a cluster as a worker or a manager",
        discussion: """
            Join a cluster as a worker or a manager.

            The token decides the role. The command returns once the node has heard from the leader, or at once if the \
            node must wait for approval.

            Every process of this host can read a token on the command line; "--token -" reads the token from standard \
            input instead.
            """,
        examples: [Example("conclave swarm join --token CNCLT-1-w-… 10.0.0.11:7377", "Join as a worker")],
        flags: nodeFlags + [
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
        let joined = try joinedNode(try session.askShowingProgress(.joinCluster(request)))
        guard !joined.pending else {
            session.print(
                """
                This node waits for approval. To admit it, run the following command on a manager:

                    conclave node approve \(joined.nodeID)

                The daemon keeps asking for up to a day; 'conclave swarm leave' cancels that.
                """)
            return 0
        }
        session.print("This node joined a swarm as a \(joined.role == .manager ? "manager" : "worker").")
        return 0
    }

    private static let token: Verb = Verb(
        "join-token", "Show or change a join token",
        discussion: """
            Show the command and token with which a host joins as a worker or as a manager.

            Each role has one permanent token. With --expires, --uses or --approve, the command creates an additional, \
            limited token, which is shown only once. --rotate replaces the permanent token, and also revokes the \
            role's limited tokens.
            """,
        examples: [
            Example("conclave swarm join-token --expires 1h --uses 1 worker", "Let one host join within an hour")
        ],
        flags: [
            .boolean("quiet", "q", "Show the token only"),
            .boolean("rotate", nil, "Create a new token first; the role's other tokens stop working"),
            .text("expires", nil, "duration", "Create a token that expires after this duration, such as 1h"),
            .number("uses", nil, "Create a token that admits this many nodes"),
            .boolean("approve", nil, "Create a token whose nodes wait for \"conclave node approve\""),
        ],
        arguments: [Argument("worker|manager", offering: [.roles])]
    ) { session throws(Failure) in
        let request = try tokenRequest(session)
        let role = session.parsed.arguments[0]
        guard case .token(let shown)? = try session.askDaemon(.getJoinToken(request)).result else { throw .unexpected }
        if request.isLimited { session.printNote(limits(of: request)) }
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
        discussion: """
            Leave the cluster and erase this node's copy of its state.

            A data key, a generated value, or one that "stack secure" has moved may exist only in the cluster. While it \
            has such values, its last manager leaves only if a backup has them, or with --discard. The same goes for a \
            manager that can't reach the others. Such a manager's automatic backup stays on its disk. A node also needs \
            --discard while a task has a key that a restored cluster lacks, and so does a worker that has data keys and \
            can't reach a manager.
            """,
        flags: [
            .boolean("discard", nil, "Leave even if values that exist nowhere else are lost"),
            .boolean(
                "force", "f",
                "Leave even if the cluster would lose its quorum, or if this manager is the last one or is locked"),
        ]
    ) { session throws(Failure) in
        var request = LeaveCluster()
        request.force = session.parsed.has("force")
        request.discards = session.parsed.has("discard")
        _ = try session.askShowingProgress(.leaveCluster(request))
        session.print("Node left the swarm.")
        return 0
    }

    /// The request that the options of `join-token` describe.
    static func tokenRequest(_ session: Session) throws(Failure) -> GetJoinToken {
        var request = GetJoinToken()
        switch session.parsed.arguments[0] {
        case "worker": request.role = .worker
        case "manager": request.role = .manager
        case let role: throw Failure(.invalid, "unknown role \(role)", try: "worker or manager")
        }
        if let life = try session.milliseconds("expires") {
            guard life > 0 else {
                throw session.invalid(session.parsed.text("expires") ?? "", "expires", "the token would never work")
            }
            request.expiresMilliseconds = life
        }
        if let uses = session.parsed.number("uses") {
            guard uses > 0, uses <= UInt32.max else {
                throw session.invalid("\(uses)", "uses", "give a number from 1 to \(UInt32.max)")
            }
            request.uses = UInt32(uses)
        }
        request.approve = session.parsed.has("approve")
        request.rotate = session.parsed.has("rotate")
        guard !request.rotate || !request.isLimited else {
            throw Failure(
                .invalid, "--rotate can't be used with --expires, --uses or --approve",
                try: "--rotate first, then create the limited token")
        }
        return request
    }

    /// The sentence that states a limited token's limits.
    static func limits(of request: GetJoinToken) -> String {
        var parts: [String] = []
        if request.expiresMilliseconds > 0 {
            let nanoseconds = Int64(min(request.expiresMilliseconds, UInt64(Int64.max / 1_000_000))) * 1_000_000
            parts.append("it expires in \(Moments.duration(nanoseconds))")
        }
        if request.uses > 0 { parts.append("it admits \(request.uses) node\(request.uses == 1 ? "" : "s")") }
        if request.approve { parts.append("each node waits for \"conclave node approve\"") }
        return "This token is shown only once; \(parts.joined(separator: "; "))."
    }

    /// The joined node in a reply.
    static func joinedNode(_ reply: Reply) throws(Failure) -> Joined {
        guard case .joined(let joined)? = reply.result else { throw .unexpected }
        return joined
    }

    private static func readToken(_ text: String) throws(Failure) -> SecretBox {
        guard text == "-" else {
            let bytes = Array(text.utf8)
            return SecretBox(unsafe SecretBytes(count: bytes.count) { unsafe $0.copyBytes(from: bytes) })
        }
        return try ValueInput.line(asking: "Token: ")
    }
}

extension Session {
    /// Prints a token, which is meant to be shown.
    func printToken(_ token: ShownToken) {
        if let text = token.token { Output.writeSecret(text, to: STDOUT_FILENO) }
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
