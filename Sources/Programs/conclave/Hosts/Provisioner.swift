import Bytes
import CommandLine
import Compose
import Glibc
import HostChecks
import Linux
import Model
import Platform
import Provisioning
import Storage
import Text

/// Carries out a `Plan` over ssh: looks at the hosts, takes one action, and looks again.
final class Provisioner {
    private typealias Host = HostsFile.Host

    private let file: HostsFile
    private let path: String
    private let session: Session
    private let shell: RemoteShell
    /// The time limit for each wait.
    private let timeout: Duration
    /// The package for each host's architecture.
    private var packages: [Host: HostsFile.Package] = [:]
    private let unlockKey: UnlockKeyFile
    private let stopper: StoppedUpgrader
    private var hasOfferedRecoveryKey = false
    /// The host that this run has upgraded last, and the version that it had.
    private var upgraded: (host: Host, before: String)?

    /// Hosts that listen at a time; each needs a connection of ssh meanwhile.
    private static let mostListeners = 64

    init(_ file: HostsFile, path: String, _ session: Session) throws(Failure) {
        self.file = file
        self.path = path
        self.session = session
        shell = RemoteShell(config: file.sshConfig)
        timeout = try (session.parsed.isGiven("timeout") ? session.duration("timeout") : nil) ?? .seconds(90)
        if let key = session.parsed.text("unlock-file") { try ValueInput.checkReadable(key) }
        unlockKey = UnlockKeyFile(given: session.parsed.text("unlock-file"), saved: file.unlockKey)
        stopper = StoppedUpgrader(file, shell, unlockKey, session)
        Output.leaveOnInterrupt(saying: "\nInterrupted. The same command continues from here.\n")
    }

    // MARK: - Checking

    /// Shows the table of checks.
    ///
    /// - Throws: if a check has failed.
    func checkHosts() throws(Failure) {
        for package in file.packages { try Self.checkPackage(package.path) }
        var surveys = [Host: Preflight.Survey]()
        var refusals = [Host: String]()
        var asked = [Host: Int64]()
        let programs = try shell.runEach(file.hosts) { host throws(Failure) in
            asked[host] = Session.wallClock
            return try shell.startScript(Preflight.script(for: host), on: host)
        }
        for (host, program) in programs {
            refusals[host] = program.complaint?.split(separator: "\n").last.map(String.init)
            guard refusals[host] == nil else { continue }
            surveys[host] = Preflight.Survey(
                HostFacts(program.output), asked: asked[host] ?? 0, answered: Session.wallClock)
        }
        try checkWays(between: &surveys)
        packages = surveys.compactMapValues { survey in
            file.packages.first { $0.architecture == survey.facts["architecture"] }
        }
        let preflight = Preflight(file, surveys: surveys, refusals: refusals)
        session.printText(preflight.report(width: Output.columns) + "\n")
        guard preflight.isPassed else {
            throw Failure(
                .unspecified, "the hosts are not ready, and nothing was changed",
                try: "fix what is marked with !, and run the command again")
        }
        if session.parsed.has("check") { stopper.announce(surveys.mapValues { HostState($0.facts) }) }
    }

    private static func checkPackage(_ path: String) throws(Failure) {
        let start = Array("!<arch>\ndebian-binary".utf8)
        guard let bytes = try? LinuxFiles().read(path, limit: 1 << 30), bytes.starts(with: start) else {
            throw Failure(
                .invalid, "\(path) is missing, or is not a Debian package", why: "nothing was changed",
                try: "Tools/package builds it")
        }
    }

    /// Has each host dial the managers and send datagrams to all other hosts.
    private func checkWays(between surveys: inout [Host: Preflight.Survey]) throws(Failure) {
        let hosts = file.hosts.filter { surveys[$0] != nil }
        var dials: [Host: String] = [:]
        for first in stride(from: 0, to: hosts.count, by: Self.mostListeners) {
            let group = Array(hosts[first...].prefix(Self.mostListeners))
            let (listeners, diallers) = try reach(group, from: hosts)
            for (host, program) in zip(group, listeners) { surveys[host]?.arrivals = HostFacts(program.output) }
            for (host, program) in diallers { dials[host, default: ""] += program.output }
        }
        for (host, output) in dials { surveys[host]?.dials = HostFacts(output) }
    }

    /// On a manager of `group`, a stand-in listens meanwhile unless a daemon does.
    private func reach(_ group: [Host], from hosts: [Host]) throws(Failure)
        -> (listeners: [ChildProgram], diallers: [(host: Host, program: ChildProgram)])
    {
        var listeners: [ChildProgram] = []
        // The listeners end with the pipe, and so also when this command is killed.
        defer { _ = shell.loop.run(until: { listeners.allSatisfy(\.isDone) }) }
        let diallers = try shell.withPipe { read, _ throws(Failure) in
            for host in group {
                let script = HostFacts.listenScript(port: Preflight.port, standsIn: host.isManager)
                listeners.append(try shell.startScript(script, on: host, input: read))
            }
            _ = shell.loop.run(until: { listeners.allSatisfy { $0.isDone || !$0.output.isEmpty } }, limit: .seconds(30))
            return try shell.runEach(hosts) { host throws(Failure) in
                try shell.startScript(Preflight.reachScript(of: host, to: group), on: host)
            }
        }
        return (listeners, diallers)
    }

    // MARK: - Stepping

    func reachGoal(_ goal: Plan.Goal) throws(Failure) {
        var last = Plan.Action.done
        var repeats = 0
        var deadline = ContinuousClock.now + timeout
        var isChanged = false
        do throws(Failure) {
            while true {
                let states = try shell.observeHosts(file.hosts.filter(goal.needsState))
                if goal == .up, try offerRecoveryKey(states) { isChanged = true }
                let plan = plan(for: file, states)
                let action = plan.nextAction(to: goal)
                repeats = action == last ? repeats + 1 : 0
                last = action
                switch action {
                case .done: return conclude(goal, plan, states, isChanged: isChanged)
                case .wait(let subject):
                    guard .now < deadline else {
                        throw Failure(
                            .timedOut, "the cluster is not healthy", why: "it is still waiting for \(subject)")
                    }
                    if repeats == 5 { session.printNote("waiting for \(subject)") }
                    usleep(300_000)
                default:
                    guard repeats < 3 else {
                        throw Failure(
                            .unspecified, "the last step keeps succeeding, but has no effect",
                            try: "--remove HOST --force, if that host reports a false state")
                    }
                    try takeAction(action, states)
                    deadline = .now + timeout
                    isChanged = true
                }
            }
        } catch {
            stopper.recover()
            throw advising(error)
        }
    }

    private func plan(for file: HostsFile, _ states: [Host: HostState]) -> Plan {
        let isKeyUnsaved = file.unlockKey.flatMap { try? LinuxFiles().status($0) }?.size == 0
        return Plan(
            file, states, hasUnlockKey: unlockKey.isAtHand, isKeyUnsaved: isKeyUnsaved, keyTrials: stopper.keyTrials)
    }

    /// Asks at the moment at which a file with `recovery-key` would have one set.
    ///
    /// - Returns: whether a key was set.
    private func offerRecoveryKey(_ states: [Host: HostState]) throws(Failure) -> Bool {
        guard file.recoveryKey == nil, session.canAsk, !hasOfferedRecoveryKey else { return false }
        var withKey = file
        withKey.recoveryKey = ""
        guard case .setRecoveryKey(let manager) = plan(for: withKey, states).nextAction(to: .up) else { return false }
        hasOfferedRecoveryKey = true
        guard let key = try NewRecoveryKey.showAndConfirm(session) else {
            session.printNote(RecoveryKeyCommand.declined)
            return false
        }
        try setRecoveryKey(key, through: manager)
        return true
    }

    private func setRecoveryKey(_ key: NewRecoveryKey, through manager: Host) throws(Failure) {
        let flags = "--public \(BackupKey.text(of: key.publicKey)) --saved-in \(key.file.shellQuoted)"
        try runScript("conclave swarm recovery-key \(flags)", on: manager, "setting the recovery key")
        guard !key.file.isEmpty else { return }
        session.print("Keep the recovery key, \(key.file.printable), away from the managers' disks.")
    }

    private func takeAction(_ action: Plan.Action, _ states: [Host: HostState]) throws(Failure) {
        let version = file.packages[0].version
        switch action {
        case .install(let hosts): try installPackage(hosts, "installing \(version)")
        case .upgrade(let host):
            let before = states[host].flatMap { $0.package.isEmpty ? nil : $0.package }
            upgraded = (host, before ?? "the earlier version")
            try installPackage([host], "replacing \(before ?? "an unfinished installation") with \(version)")
        case .stopped(let step, let hosts): try stopper.takeStep(step, on: hosts, states, packages: packages)
        case .start(let host): try runScript(Self.startScript("start"), on: host, "starting conclaved")
        case .restart(let host):
            try runScript(
                "systemctl daemon-reload; " + Self.startScript("restart"), on: host,
                "restarting conclaved, which still holds an old feature level")
        case .unlock(let host):
            try work("unlocking the manager", on: [host]) { host throws(Failure) in
                try unlockKey.startUnlocking(host, shell)
            }
        case .setRecoveryKey(let host): try setRecoveryKey(try .save(at: file.recoveryKey ?? ""), through: host)
        case .lock(let host): try lockManagers(through: host)
        case .found(let host):
            try runScript(
                "conclave swarm init \(Self.nodeFlags(host)) >/dev/null", on: host, "creating the cluster")
        case .join(let hosts, let manager): try joinHosts(hosts, through: manager)
        case .changeNode(let words, let manager, let text):
            try runScript("conclave node " + words.map(\.shellQuoted).joined(separator: " "), on: manager, text)
        case .leave(let host): try runScript("conclave swarm leave --force", on: host, "leaving the cluster")
        case .refuse(let why, let advice): throw Failure(.conflict, why, try: advice)
        case .wait, .done: break
        }
    }

    private func work(
        _ text: String, on hosts: [Host], limit: Duration = .seconds(90),
        _ start: (Host) throws(Failure) -> ChildProgram
    ) throws(Failure) {
        session.printNote("\(hosts.map(\.name).joined(separator: ", ")): \(text)")
        try shell.requireEach(hosts, text, limit: limit, start)
    }

    private func runScript(_ script: String, on host: Host, _ text: String) throws(Failure) {
        try work(text, on: [host]) { host throws(Failure) in try shell.startScript(script, on: host) }
    }

    private static func startScript(_ verb: String) -> String {
        "systemctl \(verb) conclaved 2>/dev/null || { journalctl --identifier conclaved --output cat --lines 3 >&2; exit 1; }"
    }

    private func lockManagers(through manager: Host) throws(Failure) {
        let path = file.unlockKey ?? ""
        let files = LinuxFiles()
        guard (try? files.status(path))?.size ?? 0 == 0 else {
            throw Failure(
                .conflict, "the managers were not locked",
                why: "\(path) exists, and may be the only copy of another key",
                try: "move that file away, or remove unlock-key from \(self.path)")
        }
        func save(_ key: String) throws(Failure) {
            do throws(SystemError) { try files.replace(path, with: Bytes(utf8: key), mode: 0o600) } catch {
                throw Failure(
                    .unspecified, "the unlock key can't be saved", why: "\(error)",
                    try: "conclave swarm unlock-key on a manager")
            }
        }
        try save("")
        var program: ChildProgram?
        try work("locking the managers", on: [manager]) { host throws(Failure) in
            let started = try shell.startScript(
                "conclave swarm update --autolock=true >/dev/null && conclave swarm unlock-key -q", on: host)
            program = started
            return started
        }
        try save(program?.output ?? "")
        session.print("The managers are locked. Keep their unlock key, \(path), away from their disks.")
    }

    private static func nodeFlags(_ host: Host) -> String { "--name \(host.name) --advertise-addr \(host.address)" }

    /// Each token admits one node, and goes from one ssh to the other without passing through this process.
    private func joinHosts(_ hosts: [Host], through manager: Host) throws(Failure) {
        let role = hosts[0].isManager ? "manager" : "worker"
        for host in hosts {
            var issuer: ChildProgram?
            do throws(Failure) {
                try work("joining as a \(role)", on: [host]) { host throws(Failure) in
                    try shell.withPipe { read, write throws(Failure) in
                        issuer = try shell.startScript(
                            "conclave swarm join-token --quiet --expires 5m --uses 1 \(role)", on: manager,
                            output: write)
                        return try shell.startScript(
                            "conclave swarm join --token - \(Self.nodeFlags(host)) \(manager.address):\(Preflight.port)",
                            on: host, input: read)
                    }
                }
            } catch {
                guard let issuer, shell.loop.run(until: { issuer.isDone }), let why = issuer.complaint else {
                    throw error
                }
                throw Failure(.unspecified, "\(manager.name) gave no join token", why: why)
            }
        }
    }

    private func installPackage(_ hosts: [Host], _ text: String) throws(Failure) {
        try work(text, on: hosts, limit: .seconds(900)) { host throws(Failure) in
            let package = packages[host] ?? file.packages[0]
            return try shell.startScript(PackageScripts.install(package.version), on: host, reading: package.path)
        }
    }

    // MARK: - Ending

    private func advising(_ failure: Failure) -> Failure {
        var failure = failure
        if let (host, before) = upgraded {
            failure.message = "the upgrade stopped after \(host.name): \(failure.message)"
            failure.advice =
                "ssh \(host.destination) journalctl --unit conclaved. To roll back, put the package of "
                + "\(before) in \(path), and run the same command again"
        } else if failure.advice.isEmpty {
            failure.advice = "fix that, and run the same command again"
        }
        return failure
    }

    /// After a node is removed, there may be no other suitable node for its tasks.
    private func warnOfMissingTasks(_ states: [Host: HostState]) {
        let manager = file.hosts.filter { $0.isManager && states[$0]?.rows.isEmpty == false }.prefix(1)
        let script = "conclave service ls --format '{{.Name}} {{.Replicas}}'"
        let listed = try? shell.runEach(Array(manager)) { host throws(Failure) in
            try shell.startScript(script, on: host)
        }
        for line in listed?.first?.program.output.split(separator: "\n") ?? [] {
            let words = line.split { $0 == " " || $0 == "/" }
            guard words.count > 2, words[1] != words[2] else { continue }
            session.printWarning("service \(words[0]) runs \(words[1]) of \(words[2]) tasks at present")
        }
    }

    /// The output of `network check` if it has found a fault.
    private func brokenPaths() -> String {
        let script = #"found=$(conclave network check 2>/dev/null) || printf %s "$found""#
        let checked = try? shell.runEach(Array(file.hosts.filter(\.isManager).prefix(1))) { host throws(Failure) in
            try shell.startScript(script, on: host)
        }
        return checked?.first?.program.output ?? ""
    }

    private func conclude(_ goal: Plan.Goal, _ plan: Plan, _ states: [Host: HostState], isChanged: Bool) {
        if case .remove(let name, _) = goal {
            warnOfMissingTasks(states)
            session.print("\(name) is not in the cluster. Remove it from \(path), or the next run adds it again.")
            return session.print("Its package is still installed; apt purge conclave removes it.")
        }
        func count(_ number: Int, _ noun: String) -> String { "\(number) \(noun)\(number == 1 ? "" : "s")" }
        let managers = file.hosts.count(where: \.isManager)
        let size = "\(count(managers, "manager")) and \(count(file.hosts.count - managers, "worker"))"
        let broken = brokenPaths()
        let state = broken.isEmpty ? "is healthy, with \(size)" : "runs with \(size), but its network check fails"
        session.print("\(isChanged ? "\n" : "")The cluster \(state).\(isChanged ? "" : " Nothing was changed.")")
        if !broken.isEmpty { session.printText("\n\(broken.printableText)\n") }
        // Every manager repeats the cluster's warnings.
        var printed: Set<String> = []
        for host in file.hosts {
            let warnings = (states[host]?.status?["Warnings"]?.array ?? []).compactMap(\.string)
            for warning in warnings where printed.insert(warning).inserted || !host.isManager {
                session.printWarning("\(host.name): \(warning.printable)")
            }
        }
        if !plan.outdated.isEmpty {
            let names = plan.outdated.map(\.name).joined(separator: ", ")
            session.print("A version other than \(file.packages[0].version) runs on \(names); --upgrade replaces it.")
        }
        let listed = states.values.map { $0.text("Node") }
        let others = (states[file.hosts[0]]?.rows ?? []).filter { !listed.contains($0.id) }
        if !others.isEmpty {
            session.print("These nodes are not in \(path): \(others.map(\.name).joined(separator: ", ").printable).")
        }
        let copies = StoppedUpgrade(file, states).noteOnCopies
        if !copies.isEmpty { session.printText("\n" + copies) }
        guard isChanged, goal == .up else { return }
        session.print(
            """

            Next, on \(file.hosts[0].name):

                conclave status
                conclave secret create NAME FILE
                conclave backup create FILE              # a backup to keep elsewhere
            """)
    }
}
