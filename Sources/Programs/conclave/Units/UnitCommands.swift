import Bytes
import CommandLine
import Glibc
import Linux
import Meanings
import Model
import Platform

/// The commands of `conclave grant` for the services of systemd. They run on the unit's host, which may be a worker.
enum UnitCommands {
    static let attach: Verb = Verb(
        "attach", "Give a grant's files to a systemd service on this host",
        discussion: """
            Give a grant's files to a systemd service on this host, from the next time that it starts.

            The command writes a drop-in file for the unit and prints its path. The service then starts only when the \
            files are there, and sees each new version at once. With --credentials it gets copies in \
            $CREDENTIALS_DIRECTORY instead, which change only when it restarts.
            """,
        examples: [
            Example("conclave grant attach --now db shop", "Restart shop.service with the files in /run/secrets")
        ],
        flags: [
            .text("target", nil, "path", "Path at which the service sees the files", defaultValue: "/run/secrets"),
            .boolean(
                "credentials", nil, "Pass the files as systemd credentials (LoadCredential=) instead of mounting them"),
            .boolean("now", nil, "Also start or restart the service"), FolderWait.runDirectoryFlag,
        ], arguments: [Argument("GRANT", offering: [.grants]), Argument("UNIT")]
    ) { session throws(Failure) in
        let parsed = session.parsed
        let dropIn = try namedDropIn(session)
        let target = parsed.text("target") ?? ""
        guard !parsed.has("credentials") || !parsed.isGiven("target") else {
            throw Failure(
                .invalid, "--target and --credentials can't be used together",
                why: "systemd chooses the credentials' place"
            )
        }
        try UnitDropIn.checkPath(target)
        let present = try systemctl("cat", dropIn.unit, try: "systemctl list-unit-files --type service")
        try systemctl("cat", GrantedFolder.gateUnit(of: dropIn.grant), try: "install Conclave's package on this host")
        let folder = try FolderWait(grant: dropIn.grant, session: session)
            .awaitFolder(limit: try session.duration("timeout") ?? .zero)
        let files = try onDisk { _ throws(SystemError) in try FolderWait.files(in: folder) }
        let way = parsed.has("credentials") ? UnitDropIn.Way.credentials(files) : .bind(target: target)
        let text = try dropIn.text(way, folder: folder, beside: present)
        try onDisk { disk throws(SystemError) in
            try disk.makeFolderWithParents(dropIn.directory, mode: 0o755)
            try disk.replace(dropIn.path, with: Bytes(utf8: text), mode: 0o644)
        }
        if parsed.has("credentials") {
            session.printNote("credentials are copies: a new version arrives only if the grant has --on-change restart")
        }
        return try applyChange(of: dropIn, by: "restart", session)
    }

    static let detach: Verb = Verb(
        "detach", "Remove the drop-in file that \"grant attach\" wrote",
        flags: [.boolean("now", nil, "Also restart the service, if it runs")],
        arguments: [Argument("GRANT", offering: [.grants]), Argument("UNIT")]
    ) { session throws(Failure) in
        let dropIn = try namedDropIn(session)
        guard try onDisk({ disk throws(SystemError) in try disk.remove(dropIn.path) }) else {
            throw Failure(
                .notFound, "grant \(dropIn.grant) is not attached to \(dropIn.unit)",
                try: "systemctl cat \(dropIn.unit)")
        }
        // Succeeds only if the unit has no other drop-in.
        _ = unsafe rmdir(dropIn.directory)
        return try applyChange(of: dropIn, by: "try-restart", session)
    }

    static let wait: Verb = Verb(
        "wait", "Wait until this host has a grant's files, and print their folder",
        discussion: """
            Wait until this host has a grant's files, and print their folder. The unit conclave-grant@GRANT.service \
            runs this.

            The command fails at once if the grant does not exist or does not include this node. If the daemon or the \
            managers are unavailable, it waits indefinitely, unless you pass --timeout.
            """,
        flags: [FolderWait.runDirectoryFlag], arguments: [Argument("GRANT", offering: [.grants])]
    ) { session throws(Failure) in
        let wait = FolderWait(grant: session.parsed.arguments[0], session: session)
        session.print(try wait.awaitFolder(limit: try session.openEndedTimeout()))
        return 0
    }

    private static func namedDropIn(_ session: Session) throws(Failure) -> UnitDropIn {
        let dropIn = try UnitDropIn(grant: session.parsed.arguments[0], unit: session.parsed.arguments[1])
        try FolderWait.checkLocal(session)
        guard geteuid() == 0 else { throw Failure(.denied, "only root can change a unit", try: "with sudo") }
        guard unsafe access("/run/systemd/system", F_OK) == 0 else {
            throw Failure(
                .unspecified, "this host does not run systemd",
                try: "conclave grant wait \(dropIn.grant), for the folder")
        }
        return dropIn
    }

    private static func applyChange(of dropIn: UnitDropIn, by verb: String, _ session: Session) throws(Failure) -> Int32
    {
        try systemctl("daemon-reload")
        session.print(dropIn.path)
        // A template stands for its instances.
        let units = dropIn.unit.hasSuffix("@.service") ? dropIn.unit.prefix { $0 != "@" } + "@*.service" : dropIn.unit
        if session.parsed.has("now") {
            try systemctl(verb, units)
        } else {
            session.printNote("this takes effect at the next start: systemctl \(verb) '\(units)'")
        }
        return 0
    }

    @discardableResult
    private static func systemctl(_ words: String..., try advice: String = "") throws(Failure) -> String {
        let program = try ChildProgram.run(["systemctl", "--"] + words, input: "", limit: .seconds(600))
        if let complaint = program.complaint {
            throw Failure(.unspecified, "systemctl \(words.joined(separator: " ")) failed", why: complaint, try: advice)
        }
        return program.output
    }

    private static func onDisk<R>(_ body: (LinuxFiles) throws(SystemError) -> R) throws(Failure) -> R {
        do throws(SystemError) { return try body(LinuxFiles()) } catch { throw Failure(.unspecified, "can't \(error)") }
    }
}
