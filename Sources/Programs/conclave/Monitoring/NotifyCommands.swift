import Bytes
import CommandLine
import DriverContract
import Meanings
import Model
import Text
import Wire

/// `conclave notify`.
enum NotifyCommands {
    static let group: Verb = Verb(
        "notify", "Have problems sent to a chat or a phone, and heartbeats to a monitor",
        commands: [set, test, list, remove])

    private static let set: Verb = Verb(
        "set", "Set the URL that gets problems, or the one that gets heartbeats",
        discussion: """
            Set the URL that gets a message when a problem begins or ends. It can be an incoming webhook of Slack, \
            Mattermost or Discord, or a topic of ntfy. The URL is read from FILE, or from standard input with "-", and is \
            stored as a secret that no service or user can be given.

            If the URL does not show its format, the command asks for it. Without a terminal it assumes ntfy, and says so. \
            --format json posts the JSON that a hook would get.

            With --heartbeat, the command sets a second URL, which the leader requests every five minutes. A monitor that \
            misses these requests knows that the whole cluster is down, or that its messages can't be delivered.

            With --hook, the program "notify" in that folder of each manager's --hook-dir gets the message as JSON on its \
            standard input. It finds the content of FILE, if you give one, in $CONCLAVE_SECRETS/url.
            """,
        examples: [
            Example("conclave notify set -", "Paste the URL at a prompt"),
            Example("conclave notify set --heartbeat ping-url.txt", "Set the URL for heartbeats"),
        ],
        flags: [
            .boolean("heartbeat", nil, "Set the URL for heartbeats"),
            .choice(
                "format", nil, NotifyContract.Format.allCases.map(\.rawValue),
                "Format of the messages (default: the one that suits the URL's path)"),
            .text("hook", nil, "name", "Hook that sends the messages"),
        ], arguments: [Argument("FILE|-", .optional, offering: [.files])]
    ) { session throws(Failure) in
        let parsed = session.parsed
        let name = secretName(session)
        guard ["heartbeat", "format", "hook"].count(where: parsed.isGiven) < 2 else {
            throw Failure(.invalid, "--heartbeat, --format and --hook exclude each other")
        }
        _ = try administratorsStatus(session)
        var labels = StringMap()
        labels[NotifyContract.hookLabel] = parsed.text("hook")
        let value = try readURL(parsed.arguments.first, isForHook: parsed.isGiven("hook"))
        if !parsed.has("heartbeat"), !parsed.isGiven("hook") {
            labels[NotifyContract.formatLabel] = try NotifyFormat.choose(for: value, session)?.rawValue
        }
        if let old = try receiver(named: name, session) {
            var replace = ReplaceSecret {
                $0.reference = name
                $0.value = value
                $0.labelsAdded = labels
            }
            replace.labelsRemoved = [NotifyContract.formatLabel, NotifyContract.hookLabel].filter {
                labels[$0] == nil && old.spec?.labels[$0] != nil
            }
            replace.change = VersionChange { $0.force = true }
            _ = try session.askDaemon(.replaceSecret(replace))
        } else {
            let spec = SecretSpec {
                $0.name = name
                $0.labels = labels
                $0.keep = 1
            }
            _ = try session.askDaemon(
                .putSecret(
                    PutSecret {
                        $0.spec = spec
                        $0.value = value
                    }))
        }
        session.print(
            "\(parsed.has("heartbeat") ? "Heartbeats" : "Problems") are sent there from now on. To try it: conclave notify test"
        )
        return 0
    }

    private static let test: Verb = Verb(
        "test", "Have the leader send a test message and a heartbeat",
        discussion: """
            Have the leader send a test message and a heartbeat, in the same way as the real ones. The exit code is 1 if \
            one of them was not delivered.
            """
    ) { session throws(Failure) in
        let asked = try session.askDaemon(.changeCluster(ChangeCluster { $0.testsNotifications = true })).index
        var result = NotificationTest()
        try session.awaitCompletion(of: "the test") { (ask) throws(Failure) in
            result = try ClusterStatus(leaders: try ask(.getStatus(GetStatus()))).notificationTest ?? NotificationTest()
            return result.asked >= asked && !result.sender.isEmpty ? nil : "the leader has no result yet"
        }
        let kinds = [
            ("message", NotifyContract.messageSecret, result.messageFault, ""),
            ("heartbeat", NotifyContract.heartbeatSecret, result.heartbeatFault, " --heartbeat"),
        ]
        for (noun, name, fault, option) in kinds {
            if let fault {
                session.reportFailure(
                    RotationWatch.failure("\(result.sender) could not deliver the \(noun)", saying: fault))
            } else if try receiver(named: name, session) == nil {
                session.printNote("no \(noun) was sent, since it has no URL: conclave notify set\(option) -")
            } else {
                let format = option.isEmpty && !result.format.isEmpty ? ", in the format \(result.format)" : ""
                session.print("\(result.sender) has delivered a \(noun)\(format)".printable)
            }
        }
        return kinds.contains { $0.2 != nil } ? 1 : 0
    }

    private static let list: Verb = Verb(
        "ls", aliases: ["list"], "List what is sent, without the URLs", flags: [Flags.listFormat]
    ) { session throws(Failure) in
        var listing = Listing([
            .init("Kind", "KIND"), .init("Via", "VIA"), .init("Updated", "UPDATED"), .init("State", "STATE", .below),
        ])
        let status = try administratorsStatus(session)
        for (kind, name) in zip(["messages", "heartbeats"], NotifyContract.secrets) {
            guard let secret = try receiver(named: name, session) else { continue }
            let labels = secret.spec?.labels
            let via =
                labels?[NotifyContract.hookLabel].map { "hook \($0)" }
                ?? labels?[NotifyContract.formatLabel].map { "URL, as \($0)" }
            let isHeld = name == NotifyContract.heartbeatSecret && heartbeatHold(in: status) != nil
            listing.append(
                id: kind,
                [
                    "Kind": JSON(kind), "Via": JSON((via ?? "URL").printable),
                    "Updated": JSON(session.ago(secret.meta?.updated ?? .zero)),
                    "State": isHeld ? "withheld" : problem(of: name, in: status) == nil ? "set" : "failing",
                ])
        }
        try listing.showListing(session)
        return 0
    }

    private static let remove: Verb = Verb(
        "rm", aliases: ["remove"], "Stop sending problems, or heartbeats",
        flags: [.boolean("heartbeat", nil, "Remove the URL for heartbeats")]
    ) { session throws(Failure) in
        let name = secretName(session)
        let noun = session.parsed.has("heartbeat") ? "Heartbeats" : "Problems"
        _ = try administratorsStatus(session)
        guard try receiver(named: name, session) != nil else {
            throw Failure(.notFound, "no URL for \(noun.lowercased()) is set", try: "conclave notify ls")
        }
        _ = try session.askDaemon(.deleteSecret(.named(name)))
        session.print("\(noun) are no longer sent.")
        return 0
    }

    private static func secretName(_ session: Session) -> String {
        session.parsed.has("heartbeat") ? NotifyContract.heartbeatSecret : NotifyContract.messageSecret
    }

    /// `nil`: that URL is not set.
    static func receiver(named name: String, _ session: Session) throws(Failure) -> Secret? {
        do throws(Failure) {
            return try SecretCommands.findSecret(name, session).secret.flatMap { $0.isOfNotifications ? $0 : nil }
        } catch  where error.code == .notFound {
            return nil
        }
    }

    /// The problem of the URL in that secret.
    static func problem(of name: String, in status: ClusterStatus) -> Problem? {
        status.problems.first { $0.knownCode == .notificationFailed && $0.object?.name == name }
    }

    /// The problem for which the leader sends no heartbeats.
    static func heartbeatHold(in status: ClusterStatus) -> Problem? {
        problem(of: NotifyContract.messageSecret, in: status).flatMap { $0.accepted ? nil : $0 }
    }

    /// Others don't see the URLs' secrets, and would be told that none is set.
    private static func administratorsStatus(_ session: Session) throws(Failure) -> ClusterStatus {
        let status = try session.leaderStatus()
        guard status.limitingPermits == nil else {
            throw Failure(.denied, "only an administrator manages notifications")
        }
        return status
    }

    private static func readURL(_ path: String?, isForHook: Bool) throws(Failure) -> SecretBox {
        let advice = "conclave notify set -, and paste it at the prompt; or the name of a file that holds it"
        guard let path else {
            guard isForHook else { throw Failure(.invalid, "the URL is missing", try: advice) }
            // A secret can't be empty.
            return SecretBox(text: "\n")
        }
        guard !path.contains("://") else {
            throw Failure(
                .invalid, "the URL can't be an argument",
                why: "it is a secret, and every user of this host can read arguments",
                try: advice)
        }
        let value = try ValueInput.secret(path, asking: "URL: ")
        guard isForHook || (unsafe value.borrow { unsafe isURL($0) }) else {
            throw Failure(
                .invalid, "that is not one URL, and nothing was changed",
                why: "it must begin with https:// or http://, have no spaces or quotes, and be saved as UTF-8",
                try: advice)
        }
        return value
    }

    /// Reads the locked memory in place. The driver drops a byte order mark, and white space around the URL.
    private static func isURL(_ bytes: UnsafeRawBufferPointer) -> Bool {
        let rest = unsafe FileText.trimmedContent(of: bytes)
        let hasScheme = ["https://", "http://"].contains {
            unsafe rest.count > $0.utf8.count && rest.starts(with: $0.utf8) { $0 | 0x20 == $1 }
        }
        return unsafe hasScheme && rest.allSatisfy { $0 > 0x20 && $0 < 0x7f && $0 != UInt8(ascii: "\"") }
    }
}
