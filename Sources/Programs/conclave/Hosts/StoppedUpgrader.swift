import Compose
import Linux
import Model
import Provisioning

/// Carries out the steps of a `StoppedUpgrade` over ssh, and starts the earlier managers again if it fails in time.
final class StoppedUpgrader {
    typealias Host = HostsFile.Host

    private let file: HostsFile
    private let shell: RemoteShell
    private let unlockKey: UnlockKeyFile
    private let session: Session
    private(set) var keyTrials: [Host: StoppedUpgrade.KeyTrial] = [:]
    /// Whether this run has taken a step that changes a host.
    private var hasBegun = false

    /// For an installation, for a copy, and for a manager that reads all of its state.
    private static let limit = Duration.seconds(900)

    init(_ file: HostsFile, _ shell: RemoteShell, _ unlockKey: UnlockKeyFile, _ session: Session) {
        self.file = file
        self.shell = shell
        self.unlockKey = unlockKey
        self.session = session
    }

    /// Shows the plan, if it stops the managers.
    func announce(_ states: [Host: HostState]) {
        let upgrade = StoppedUpgrade(file, states)
        guard upgrade.stopsManagers else { return }
        let listed = try? shell.runEach(upgrade.informedManager.map { [$0] } ?? []) { host throws(Failure) in
            try shell.startScript(StoppedUpgrade.partitionScript, on: host)
        }
        let output = listed?.first { $0.program.complaint == nil }?.program.output
        session.printText(upgrade.announcement(stopping: output?.split(separator: "\n").map(String.init)) + "\n")
    }

    func takeStep(
        _ step: StoppedUpgrade.Step, on hosts: [Host], _ states: [Host: HostState], packages: [Host: HostsFile.Package]
    ) throws(Failure) {
        if step != .tryKey, !hasBegun {
            hasBegun = true
            announce(states)
            Output.leaveOnInterrupt(
                saying:
                    "\nInterrupted. Daemons that were stopped stay so, until the same command continues from here.\n")
        }
        let version = file.packages[0].version
        switch step {
        case .tryKey: try tryKey(on: hosts)
        case .stage:
            try work("uploading \(version)", on: hosts) { host throws(Failure) in
                let package = packages[host] ?? file.packages[0]
                return try shell.startScript(PackageScripts.stage(version), on: host, reading: package.path)
            }
        case .pause: try runScript(PauseScripts.pause, on: hosts, "stopping conclaved")
        case .copy: try runScript(PauseScripts.copy, on: hosts, "copying the state directory")
        case .install: try runScript(PackageScripts.installStaged, on: hosts, "installing \(version)")
        case .resume: try runScript(PauseScripts.resume, on: hosts, "starting conclaved")
        }
    }

    private func tryKey(on managers: [Host]) throws(Failure) {
        let programs = try shell.runEach(managers) { host throws(Failure) in
            try shell.startScript(PauseScripts.printKeyring, on: host)
        }
        for (host, program) in programs {
            if let why = program.complaint {
                throw Failure(.unspecified, "the keyring of \(host.name) can't be read", why: why)
            }
            keyTrials[host] = try unlockKey.tryKey(onKeyring: program.outputBytes)
        }
    }

    private func work(_ text: String, on hosts: [Host], _ start: (Host) throws(Failure) -> ChildProgram) throws(Failure)
    {
        guard !hosts.isEmpty else { return }
        session.printNote("\(hosts.map(\.name).joined(separator: ", ")): \(text)")
        try shell.requireEach(hosts, text, limit: Self.limit, start)
    }

    private func runScript(_ script: String, on hosts: [Host], _ text: String) throws(Failure) {
        try work(text, on: hosts) { host throws(Failure) in try shell.startScript(script, on: host) }
    }

    // MARK: - After a failure

    /// Starts the earlier daemons again if that is safe, and tells in which state the cluster is.
    func recover() {
        guard hasBegun, let states = try? shell.observeHosts(file.hosts) else { return }
        let upgrade = StoppedUpgrade(file, states)
        let paused = upgrade.hostsToRevive
        // Each part is tried whatever became of the one before: one broken host must not keep the others down.
        func attempt(_ part: () throws(Failure) -> Void) {
            do throws(Failure) { try part() } catch { session.printWarning("\(error.message): \(error.why)") }
        }
        attempt { () throws(Failure) in
            try runScript(PauseScripts.discardCopy, on: upgrade.hostsWithNeedlessCopy, "deleting this run's copy")
        }
        attempt { () throws(Failure) in
            try runScript(PauseScripts.resume, on: paused, "starting conclaved again, since no manager was upgraded")
        }
        attempt { () throws(Failure) in
            try work("unlocking the manager", on: paused.filter { keyTrials[$0] == .opens }) { host throws(Failure) in
                try unlockKey.startUnlocking(host, shell)
            }
        }
        _ = try? shell.runEach(file.hosts.filter { states[$0] != nil }) { host throws(Failure) in
            try shell.startScript(PauseScripts.discardStaged, on: host)
        }
        let after = StoppedUpgrade(file, (try? shell.observeHosts(file.hosts)) ?? states)
        for note in [after.noteOnFailure, after.noteOnCopies] where !note.isEmpty { session.printNotes("\n" + note) }
    }
}
