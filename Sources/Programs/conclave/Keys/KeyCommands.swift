import CommandLine
import DockerJSON
import Meanings
import Model
import Wire

/// `conclave swarm ca` and `conclave swarm rotate-keys`.
enum KeyCommands {
    private static let detach = Flag.boolean("detach", "d", "Do not wait until the rotation is complete")
    private static let quiet = Flag.boolean("quiet", "q", "Show no progress")

    static let root: Verb = Verb(
        "ca", "Show or rotate the cluster's root key",
        discussion: """
            Show the public half of the cluster's root key, or rotate that key.

            After --rotate every node gets a certificate under the new root, while its tasks keep running. The command \
            waits for that, for two minutes or --timeout; a node that is offline gets its certificate when it returns. \
            All join tokens change with the root.
            """,
        examples: [Example("conclave swarm ca --rotate", "Replace the root and every node's certificate")],
        flags: [
            .boolean("rotate", nil, "Replace the root key with a new one"), ClusterSettings.certificateExpiry, detach,
            quiet,
        ],
        refused: DockerHabits.rootFlags
    ) { session throws(Failure) in
        var change = ChangeCluster()
        change.certificateSeconds = try ClusterSettings.certificateSeconds(session)
        guard session.parsed.has("rotate") || change.certificateSeconds == 0 else {
            throw Failure(
                .invalid, "`--cert-expiry` flag requires the `--rotate` flag to update the CA",
                try: "conclave swarm update --cert-expiry, to keep the root")
        }
        guard var keys = try session.leaderStatus().keys else {
            throw Failure(.denied, "the cluster's keys can't be shown", why: "that needs the role admin")
        }
        if session.parsed.has("rotate") {
            change.rotate = [.root]
            _ = try session.askDaemon(.changeCluster(change))
            guard !session.parsed.has("detach") else {
                session.printNote("The root is being rotated, and the join tokens change with it.")
                return 0
            }
            keys = try awaitRotation(KeyProgress([.root], before: keys), session)
            session.printNote("The join tokens have changed; \"conclave swarm join-token\" shows the new ones.")
        }
        session.print(keys.rootKeyText)
        if !session.parsed.has("quiet") { session.printNote("root epoch \(keys.rootEpoch)") }
        return 0
    }

    private static let rotatedKinds: [KeyKind] = [.payload, .link, .log, .unlock]

    static let rotate: Verb = Verb(
        "rotate-keys", "Replace the keys that protect secrets, links and disks",
        discussion: """
            Replace the keys that protect secrets, the links between nodes and the managers' disks, while the cluster \
            keeps running.

            Unless options select particular keys, all four are replaced (the unlock key only if autolock is on). The \
            command waits until every connected node uses the new keys, for at most two minutes or --timeout. A new \
            unlock key is always printed. To replace the root key, use "conclave swarm ca --rotate".
            """,
        examples: [
            Example("conclave swarm rotate-keys", "Replace all keys"),
            Example("conclave swarm rotate-keys --payload --log", "Replace the keys that protect stored secrets"),
        ],
        flags: [
            .boolean("payload", nil, "Replace the key that encrypts the keys of individual secrets"),
            .boolean("link", nil, "Replace the key from which nodes derive the tickets that let them connect"),
            .boolean("log", nil, "Replace the key that encrypts each manager's log on disk"),
            .boolean("unlock", nil, "Replace the unlock key, and print the new one"), detach,
            .boolean("quiet", "q", "Show no progress, and print a new unlock key without instructions"),
        ]
    ) { session throws(Failure) in
        let before = try session.leaderStatus().keys ?? KeyStatus()
        var kinds = rotatedKinds.filter { session.parsed.has($0.word) }
        if kinds.isEmpty {
            kinds = rotatedKinds.filter { !session.parsed.isGiven($0.word) && ($0 != .unlock || before.autolock) }
        }
        guard !kinds.isEmpty else { throw Failure(.invalid, "there is no key to rotate") }
        _ = try session.askDaemon(.changeCluster(ChangeCluster { $0.rotate = kinds }))
        // The key comes first, so that a wait that times out can't withhold it.
        if kinds.contains(.unlock) { try LockCommands.showUnlockKey(session, isNew: true) }
        guard !session.parsed.has("detach") else { return 0 }
        _ = try awaitRotation(KeyProgress(kinds, before: before), session)
        if !session.parsed.has("quiet") {
            session.printNote("Rotated keys: \(kinds.map(\.word).joined(separator: ", ")).")
        }
        return 0
    }

    /// Shows a rotation's progress until it is complete, and lists the nodes that are offline.
    ///
    /// - Returns: the keys afterwards.
    private static func awaitRotation(_ progress: KeyProgress, _ session: Session) throws(Failure) -> KeyStatus {
        var progress = progress
        var display = ProgressLine.standard(isQuiet: session.parsed.has("quiet"))
        var status = ClusterStatus()
        Output.leaveOnInterrupt(saying: "\nThe rotation continues in the background; see \"conclave status\".\n")
        try session.awaitCompletion(of: "the rotation") { (ask) throws(Failure) in
            status = try ClusterStatus(leaders: try ask(.getStatus(GetStatus())))
            let (line, isDone) = progress.step(status)
            let disks = isDone ? "" : KeyProgress.fullDisks(status)
            display.showLine(line + disks)
            guard !isDone else { return nil }
            let awaited = progress.awaitedNames(status)
            return line + (awaited.isEmpty ? "" : "; not rotated yet: \(awaited)") + disks
        }
        for sentence in progress.absences(status) { session.printWarning(sentence) }
        return status.keys ?? KeyStatus()
    }
}
