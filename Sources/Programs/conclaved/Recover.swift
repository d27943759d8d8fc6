import Bytes
import CommandLine
import Glibc
import Linux
import Node
import Platform
import SecretFiles

import struct Model.Failure

/// `conclaved recover`: repairs the state of a stopped manager when the rest of its cluster can't.
enum Recover {
    static let command = Command<Work>(
        "recover", "Recover a cluster from the state of a single manager",
        discussion: """
            Recover a cluster from the state of a single manager. Its daemon must be stopped.

            With --force-new-cluster, when a majority of managers is lost for good, this one becomes the only manager. \
            It keeps the nodes, tokens, services and secrets it knows; changes that only the lost managers had are \
            gone. Workers reconnect automatically; other managers must join again. Choose the manager with the most \
            recent log.

            With --accept-data-loss, when the log of a cluster's only manager is damaged, the manager keeps everything \
            that can still be read.

            Both show what they will do and ask for confirmation.
            """,
        examples: [
            Example("conclaved recover --force-new-cluster", "Recover from the default state directory"),
            Example(
                "conclaved recover --accept-data-loss --state-dir /b/s --yes",
                "Recover from a script, without confirmation"),
        ],
        flags: [
            .boolean("force-new-cluster", nil, "Continue without the other managers, permanently"),
            .boolean("accept-data-loss", nil, "Discard data that can no longer be read"),
            .text(
                "state-dir", nil, "path", "Directory for the node's state", defaultValue: DaemonOptions().stateDirectory
            ),
            .text(
                "run-dir", nil, "path", "Directory in memory, where a manager that has run keeps its key",
                defaultValue: DaemonOptions().runDirectory),
            .text(
                "unlock-file", nil, "path", "File with the recovery key, unlock key or passphrase of a locked manager"),
            .boolean("yes", "y", "Do not ask for confirmation"), DaemonOptions.settings.fileFlag,
        ],
        action: .tool { parsed throws(Failure) in
            let environment = LinuxEnvironment()
            var unlock: SecretBox?
            do throws(SystemError) {
                if let path = parsed.text("unlock-file") {
                    unlock = try SecretBox(readingFile: path, environment.files)
                }
            } catch {
                throw Failure(.invalid, "the unlock file can't be read", why: "\(error)")
            }
            let memory = BootKeyFile(runDirectory: parsed.text("run-dir") ?? "", environment.files)
            let recovery = try Recovery(
                environment, state: parsed.text("state-dir") ?? "", unlock: unlock, memory: memory)
            switch (parsed.has("force-new-cluster"), parsed.has("accept-data-loss")) {
            case (true, false): return try forceNewCluster(recovery, parsed)
            case (false, true): return try acceptLoss(recovery, parsed)
            default:
                throw Failure(
                    .invalid, "no recovery mode was given", try: "--force-new-cluster, or --accept-data-loss")
            }
        })

    private static func forceNewCluster(_ recovery: Recovery, _ parsed: Parsed<Work>) throws(Failure) -> Int32 {
        let found = try readClusterState(recovery)
        var text = """
            Manager \(recovery.name) of cluster \(recovery.clusterID) has the log up to entry \(found.last.index) of \
            term \(found.last.term).
            Entries after it, if the other managers had any, will be lost.
            \(damage(found))
            It becomes the only manager of a cluster with the same nodes, \(found.services) services and \
            \(found.secrets) secrets.

            """
        if !found.others.isEmpty {
            text += """
                Managers that will be removed: \(found.others.joined(separator: ", ")).
                They must not run with their old state: on each that still works, run conclave swarm leave --force, \
                then join again. Tasks with data on a node's disk wait for them, and for the workers, unless they \
                still run. For those that are lost for good: conclave node lost \(found.others.joined(separator: " "))

                """
        }
        return try confirmAndRecover(recovery, found, text, parsed)
    }

    private static func acceptLoss(_ recovery: Recovery, _ parsed: Parsed<Work>) throws(Failure) -> Int32 {
        let found = try readClusterState(recovery)
        guard found.damage != nil else {
            Tools.printText("The log of manager \(recovery.name) is intact: there is no loss to accept.\n")
            return 0
        }
        guard found.isAlone else {
            throw Failure(
                .conflict, "manager \(recovery.name) is not the only manager",
                why: "it gets missing data from the others: \(found.others.joined(separator: ", "))",
                try: """
                    start its daemon. If that fails and the others have a leader, move \(recovery.path) away and join \
                    this manager again. Only if they are lost for good, or never finished joining: conclaved recover \
                    --force-new-cluster --state-dir \(recovery.path)
                    """)
        }
        let text = """
            The state of manager \(recovery.name) of cluster \(recovery.clusterID) is damaged.
            \(damage(found))
            It will continue with \(found.services) services and \(found.secrets) secrets. A backup may have more: \
            conclave backup restore, on a host that is not in a cluster.

            """
        return try confirmAndRecover(recovery, found, text, parsed)
    }

    private static func readClusterState(_ recovery: Recovery) throws(Failure) -> Recovery.Found {
        let found = try recovery.salvageState()
        guard found.hasCluster else {
            let restore = "move \(recovery.path) away, start conclaved, and conclave backup restore"
            throw Failure(
                .integrity, "no cluster state can be read from manager \(recovery.name)",
                why: found.damage ?? "the manager never received the cluster's state",
                try: found.isAlone ? restore : "another manager; or \(restore)")
        }
        return found
    }

    /// A line that describes the damage and the resulting loss; empty without damage.
    private static func damage(_ found: Recovery.Found) -> String {
        guard let damage = found.damage else { return "" }
        let lost =
            if found.lacksKnownManagers {
                "There were later entries, which added other managers: their changes are lost."
            } else if found.reached > found.last.index {
                "There may have been later entries, up to \(found.reached) at most: their changes are lost."
            } else {
                "There is no trace of a later entry; if there was one, its changes are lost."
            }
        return "\(damage). \(lost)\n"
    }

    private static func confirmAndRecover(
        _ recovery: Recovery, _ found: Recovery.Found, _ text: String, _ parsed: Parsed<Work>
    ) throws(Failure) -> Int32 {
        Tools.printText(text)
        if found.damage != nil {
            Tools.printText(
                """
                The current log and snapshots will be removed. If the read errors may be temporary, answer no and copy \
                \(recovery.path) first.

                """)
        }
        try askConfirmation(parsed)
        try recovery.forceNewCluster(found)
        let unlock = recovery.needsKey ? "If that says that it is locked: conclave swarm unlock\n" : ""
        Tools.printText("Done. Start conclaved on this host, then: conclave status\n\(unlock)")
        return 0
    }

    private static func askConfirmation(_ parsed: Parsed<Work>) throws(Failure) {
        if parsed.has("yes") { return }
        guard TerminalMode.isTerminal(STDIN_FILENO) else {
            throw Failure(
                .conflict, "nothing was changed", why: "there is no terminal to ask for confirmation", try: "--yes")
        }
        Tools.printText("Continue? [y/N] ")
        guard ["y", "yes"].contains(readLine()?.lowercased() ?? "") else {
            throw Failure(.conflict, "nothing was changed")
        }
    }
}
