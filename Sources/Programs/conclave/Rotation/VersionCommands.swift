import CommandLine
import DockerJSON
import Meanings
import Model
import Text
import Wire

/// The commands that secrets and configs share because both have versions.
struct VersionCommands: Sendable {
    /// A secret or config as the leader shows it.
    struct Found {
        var object: any Versioned
        var current: UInt64
        var rollout: RolloutState
        /// The steps that roll back the set with which it was last changed.
        var set: [RolloutStep]
        var exposures: [Exposure] = []
    }

    /// `secret` or `config`.
    let kind: String

    var all: [Verb] { [history, rollback, RolloutCommands.group, usage, wait] }

    var offers: [Offer] { [kind == "secret" ? .secrets : .configs] }
    private var argument: Argument { Argument(kind.uppercased(), offering: offers) }

    func find(_ name: String, _ session: Session) throws(Failure) -> Found {
        try found(in: try session.askDaemon(listRequest(name, session)))
    }

    private func listRequest(_ name: String, _ session: Session) -> Operation {
        kind == "secret" ? .listSecrets(session.objectRequest(name)) : .listConfigs(session.objectRequest(name))
    }

    private func found(in reply: Reply) throws(Failure) -> Found {
        if case .secrets(let list)? = reply.result, let shown = list.secrets.first, let secret = shown.secret {
            return Found(
                object: secret, current: shown.current, rollout: shown.rollout, set: shown.set,
                exposures: shown.exposures)
        }
        guard case .configs(let list)? = reply.result, let shown = list.configs.first, let config = shown.config else {
            throw .unexpected
        }
        return Found(object: config, current: shown.current, rollout: shown.rollout, set: shown.set)
    }

    private func usersRequest(_ name: String) -> ListTasks {
        ListTasks { if kind == "secret" { $0.secret = name } else { $0.config = name } }
    }

    // MARK: - Versions

    private var history: Verb {
        Verb(
            "history", "List the versions of a \(kind), newest first", flags: [Flags.listFormat, Flags.full],
            arguments: [argument]
        ) { session throws(Failure) in
            let found = try find(session.parsed.arguments[0], session)
            var listing = Listing(
                [
                    .init("Version", "VERSION"), .init("State", "STATE"), .init("Created", "CREATED"),
                    .init("Author", "BY"), .init("Expires", "EXPIRES"),
                ]
                    + (!found.object.hasCredential(found.object.completed) ? [] : [.init("Credential", "CREDENTIAL")])
                    + [.init("Note", "NOTE", .below)]
                    + (found.object.versions.contains(where: \.exposed) ? [.init("Exposed", "EXPOSED")] : []))
            for version in found.object.versions.reversed() {
                var row = found.object.dockerMembers(of: version, current: found.current, found.rollout)
                row["Version"] = .string("v\(version.number)")
                row["Created"] = .string(session.ago(version.created))
                row["Expires"] = .string(session.expiry(of: version))
                listing.append(
                    id: "\(version.number)", row,
                    cells: ["Note": version.note.printable, "Exposed": version.exposed ? "exposed" : ""])
            }
            try listing.showListing(session)
            return 0
        }
    }

    // MARK: - The ledger

    private var usage: Verb {
        Verb(
            "usage", "Show which task has which version of a \(kind)",
            discussion: """
                Show which task has which version of a \(kind).

                STAGE shows how far VERSION has got in the task: delivered to its node, verified, swapped into its \
                file, or notified by the on-change action; "started" means that the task's program started with that \
                version. SHOWN is the version in the task's file. READ is the version that the task's own processes \
                opened last; "unknown" means that its node can't detect that.
                """,
            flags: [Flags.listFormat, Flags.full]
                + (kind == "secret" ? [.boolean("nodes", nil, "List the nodes that ever held a version instead")] : []),
            arguments: [argument]
        ) { session throws(Failure) in
            let found = try find(session.parsed.arguments[0], session)
            guard !session.parsed.has("nodes") else {
                var listing = Listing([.name("Node", "NODE"), .init("NodeID", "ID"), .init("Versions", "VERSIONS")])
                for exposure in found.exposures.sorted(by: { $0.nodeName.precedesNaturally($1.nodeName) }) {
                    listing.append(id: exposure.nodeID.description, exposure.dockerJSON.object ?? [:])
                }
                try listing.showListing(session)
                return 0
            }
            var listing = Listing([
                .name("Service", "SERVICE"), .name("Task", "TASK"), .init("Node", "NODE"), .init("Version", "VERSION"),
                .init("Stage", "STAGE"), .init("Shown", "SHOWN"), .init("Since", "SINCE"),
                .init("OnChange", "ON CHANGE"), .init("Report", "REPORT", .below), .init("Read", "READ"),
            ])
            for shown in try TaskCommands.listTasks(usersRequest(found.object.name), session) {
                addUsage(of: found.object.source, by: shown, to: &listing, session)
            }
            try listing.showListing(session)
            return 0
        }
    }

    private func addUsage(of source: Source, by shown: ShownTask, to listing: inout Listing, _ session: Session) {
        let task = shown.task ?? StoredTask()
        let line = shown.held[source] ?? HeldVersion { $0.version = shown.due[source]?.version ?? 0 }
        let reference = shown.reactingReference(to: source)
        var row = line.dockerMembers
        row["Service"] = .string(task.serviceName)
        row["Task"] = .string(task.name)
        row["Node"] = .string(shown.nodeName)
        row["Read"] = .string(line.openedText)
        row["Pinned"] = .bool(reference?.pin ?? 0 != 0)
        row["OnChange"] = .string(
            reference == nil ? "" : reference?.pin != 0 ? "pinned" : reference?.reaction?.onChangeText ?? "none")
        row["Since"] = .string(session.ago(max(line.delivered, line.verified, line.swapped, line.notified)))
        row["Report"] = .string((line.fault?.revealed ?? line.commandOutput.revealed).printable)
        if task.kind == .grant {
            row["Consumers"] = shown.folderMembers["Consumers"]
            if line.error.isEmpty { row["Report"] = .string("consumers: \(shown.consumersText)") }
        }
        listing.append(
            id: task.id.description, row,
            cells: [
                "Version": "v\(line.version)", "Shown": line.shown == 0 ? "" : "v\(line.shown)",
                "Stage": line.stageText,
            ])
    }

    private var wait: Verb {
        Verb(
            "wait", "Wait until every task has a version of a \(kind)",
            discussion: """
                Wait until every task that uses a \(kind), and is not pinned to a version, has its current version or, \
                with NAME@3, version 3. The command waits for at most --timeout.

                Without --level, a task counts once it has passed every step that is configured for it. A task without \
                an on-change action never reaches the level "notified". A task whose program started with the version \
                counts for every level except "read", which waits until the task's own processes have opened the \
                version.

                The exit code is 8 on a timeout, and 11 if the version was rolled back (without a version: if the \
                latest rollout was).
                """,
            examples: [
                Example(
                    "conclave \(kind) wait app --level notified --timeout 30s",
                    "Wait until every task has been notified")
            ],
            flags: [
                Flags.noOutput,
                .choice("level", nil, Self.levels.map(\.word) + [Self.readLevel], "Stage that each task must reach"),
            ],
            arguments: [argument]
        ) { session throws(Failure) in
            let reference = try VersionReference(session.parsed.arguments[0])
            let level = Self.levels.first { $0.word == session.parsed.text("level") }
            var found = try find(reference.name, session)
            var number = try reference.version(of: found.object, else: found.current).number
            let isTakenBack = { [.rollingBack, .rolledBack].contains(found.rollout) }
            // The rollout that a script means to wait for may have failed already.
            if reference.number == 0, isTakenBack() { number = found.object.newest?.number ?? number }
            let missing = try session.poll(firstPause: .milliseconds(5)) { (ask) throws(Failure) in
                guard case .tasks(let list)? = try ask(.listTasks(usersRequest(reference.name))).result else {
                    throw .unexpected
                }
                found = try self.found(in: try ask(listRequest(reference.name, session)))
                if found.current != number, isTakenBack() { return nil }
                if found.rollout == .preparing { return "the prepare hook has not finished" }
                guard session.parsed.text("level") == Self.readLevel else {
                    return list.tasks.lazy.compactMap { Self.shortfall(of: $0, found.object.source, number, level) }
                        .first
                }
                return list.tasks.lazy.compactMap { Self.lackOfOpen(by: $0, found.object.source, number) }.first
            }
            let name = "\(kind) \(found.object.name)"
            let advice = "conclave \(kind) usage \(found.object.name)"
            if let missing {
                throw Failure(.timedOut, "not every task has version \(number) of \(name)", why: missing, try: advice)
            }
            guard found.current != number, isTakenBack() else { return 0 }
            let inspect = "conclave \(kind) rollout inspect --pretty \(found.object.name)"
            session.reportFailure(Failure(.unspecified, "version \(number) of \(name) was rolled back", try: inspect))
            return Convergence.rolledBack
        }
    }

    private static let levels: [DeliveryStage] = [.delivered, .verified, .swapped, .notified]

    private static let readLevel = "read"

    /// Why a task is not known to have opened a version; `nil`: it has opened it, or it does not follow the source.
    static func lackOfOpen(by shown: ShownTask, _ source: Source, _ number: UInt64) -> String? {
        if let lack = shortfall(of: shown, source, number, .swapped) { return lack }
        guard let task = shown.task, let line = shown.held[source], line.version == number, line.opened != number else {
            return nil
        }
        return line.isWatched
            ? "task \(task.name) has not opened it"
            : "the node of task \(task.name) can't tell whether it has opened it"
    }

    /// Why a task does not count as having the version; `nil`: it counts, or it does not follow the source.
    static func shortfall(of shown: ShownTask, _ source: Source, _ number: UInt64, _ level: DeliveryStage?) -> String? {
        let references = (shown.task?.spec).files.filter { $0.source == source && $0.pin == 0 }
        guard let task = shown.task, !references.isEmpty, task.nodeID != .none || task.failures == 0 else { return nil }
        guard let line = shown.held[source], line.version == number else {
            return "task \(task.name) does not have it yet"
        }
        guard task.state == .running || !line.atStart else { return "task \(task.name) is not running yet" }
        if level.map(line.hasReached) ?? line.confirmed { return nil }
        if line.stage == .failed { return "task \(task.name): \(line.error)" }
        let isSilent = level == .notified && shown.reactingReference(to: source)?.reaction?.notifies != true
        return "task \(task.name) has it \(line.stage.word)"
            + (isSilent ? ", and has no on-change that would notify it" : "")
    }
}

extension Session {
    func expiry(of version: StoredVersion?) -> String {
        version?.expiryText(at: Timestamp(rawValue: UInt64(clamping: now))) ?? ""
    }
}
