import Compose
import Text

/// The next action from the hosts as they are towards the hosts file.
///
/// A plan remembers nothing: its driver looks at the hosts again after each action. So a run that was interrupted is
/// simply run again, and a run that finds nothing to do changes nothing. Only the file's managers are believed about
/// the cluster, and get its unlock key: a worker may have been taken over, and say anything.
///
///     install ──▶ start ──▶ unlock ──▶ found ──▶ join ──▶ change roles ──▶ wait until healthy ──▶ keys, done
///                   ▲                                                            │
///                   └───────────── upgrade one host, the leader last ◀───────────┘
///
///     a cluster that is too old for that is first upgraded as a whole, by `StoppedUpgrade`
///
///     to remove:  drain ──▶ wait for its tasks ──▶ demote ──▶ leave ──▶ forget ──▶ done
package struct Plan {
    package typealias Host = HostsFile.Host

    package enum Goal: Equatable, Sendable {
        case up
        /// `isForced`: even a manager without which there is no quorum is restarted, and managers without a leader
        /// are stopped.
        case upgrade(isForced: Bool)
        /// `isForced`: the host is not asked, since it is lost or hostile.
        case remove(String, isForced: Bool)

        /// Whether the plan needs a host's state. A host that is not asked can neither stall nor prevent a removal.
        package func needsState(of host: Host) -> Bool {
            guard case .remove(let name, let isForced) = self else { return true }
            return host.name == name ? !isForced : host.isManager
        }
    }

    package enum Action: Equatable, Sendable {
        case install([Host])
        case upgrade(Host)
        /// A step of an upgrade for which daemons are stopped.
        case stopped(StoppedUpgrade.Step, [Host])
        case start(Host)
        /// Restarts a manager, so that it forgets a `hold-level` that is no longer in its settings.
        case restart(Host)
        case unlock(Host)
        case setRecoveryKey(Host)
        /// Turns autolock on, and saves the key.
        case lock(Host)
        case found(Host)
        case join([Host], through: Host)
        /// Runs `conclave node` with these words on a manager; the text says what that does.
        case changeNode([String], on: Host, String)
        case leave(Host)
        /// Looks again soon; the text says for what.
        case wait(String)
        case refuse(String, advice: String)
        case done
    }

    /// How long an upgraded daemon must run before it counts as healthy.
    private static let steadySeconds: Int64 = 4
    /// The entries by which a manager may lag behind a busy leader.
    private static let maxLag: Int64 = 1000

    private static let awaitLeader = Action.wait(
        "a leader; if most managers are lost for good, see conclaved recover --help")

    private let file: HostsFile
    /// Without the hosts that can't be reached, or that the goal does not need.
    private let states: [Host: HostState]
    private let hasUnlockKey: Bool
    /// An earlier run was interrupted between locking the managers and saving their key.
    private let isKeyUnsaved: Bool
    private let keyTrials: [Host: StoppedUpgrade.KeyTrial]
    private let survey: UpgradeSurvey

    package init(
        _ file: HostsFile, _ states: [Host: HostState], hasUnlockKey: Bool = false, isKeyUnsaved: Bool = false,
        keyTrials: [Host: StoppedUpgrade.KeyTrial] = [:]
    ) {
        survey = UpgradeSurvey(file, states)
        self.keyTrials = keyTrials
        self.file = file
        self.states = states
        self.hasUnlockKey = hasUnlockKey
        self.isKeyUnsaved = isKeyUnsaved
    }

    package func nextAction(to goal: Goal) -> Action {
        if let (host, why) = strangers.first {
            return .refuse("host \(host.name) \(why)", advice: "correct the hosts file")
        }
        switch goal {
        case .up: return dueUpgrade ?? buildCluster() ?? setRecoveryKey() ?? lockManagers() ?? .done
        case .upgrade(let isForced): return upgradeHosts(isForced: isForced)
        case .remove(let name, let isForced): return removeNode(name, isForced: isForced)
        }
    }

    /// The hosts that do not match the file's description of them, each with the rest of a sentence that says why.
    package var strangers: [(host: Host, why: String)] {
        let first = known.first { !$0.state.cluster.isEmpty }
        return known.compactMap { host, state in
            guard !state.cluster.isEmpty else { return nil }
            if let first, state.cluster != first.state.cluster {
                return (host, "belongs to another cluster than \(first.host.name)")
            }
            return state.text("Name") == host.name ? nil : (host, "runs the node \(state.text("Name"))")
        }
    }

    /// The hosts whose package has another version than the file's.
    package var outdated: [Host] { known.filter { $0.state.package != file.packages[0].version }.map(\.host) }

    private var known: [(host: Host, state: HostState)] { survey.known }

    private func first(where isWanted: (HostState) -> Bool) -> Host? { known.first { isWanted($0.state) }?.host }

    /// A manager that has a leader.
    private func manager(but name: String = "") -> (host: Host, state: HostState)? {
        managers.first { !$0.state.rows.isEmpty && $0.host.name != name }
    }

    /// The hosts that are managers, and that the file wants to be.
    private var managers: [(host: Host, state: HostState)] { known.filter { $0.host.isManager && $0.state.isManager } }

    /// A host's record in a manager's node table, found by the name in the file. The ID that the host reports is used
    /// only to distinguish nodes of the same name.
    private func row(of host: Host, in view: HostState) -> HostState.Row? {
        view.rows.first { $0.name == host.name && $0.id == states[host]?.text("Node") }
    }
}

// MARK: - Building

extension Plan {
    /// `nil`: the cluster is complete and healthy.
    private func buildCluster() -> Action? {
        if let lost = file.hosts.first(where: { states[$0] == nil }) { return .wait("\(lost.name) to answer over ssh") }
        let bare = known.filter { $0.state.package.isEmpty && $0.state.cluster.isEmpty }.map(\.host)
        if !bare.isEmpty { return .install(bare) }
        if let host = first(where: { $0.status == nil }) { return .start(host) }
        if let host = first(where: \.isLocked) {
            guard hasUnlockKey, host.isManager else {
                return .wait(
                    "\(host.name) to be unlocked by its peers; if all managers are locked, name the key's file with --unlock-file, "
                        + "or as unlock-key in the hosts file; if its node was removed, purge its package")
            }
            return .unlock(host)
        }
        if let host = first(where: { $0.cluster.isEmpty && !$0.text("State").isEmpty }) {
            return .wait("\(host.name), which is \(states[host]?.text("State") ?? "")")
        }
        guard first(where: { !$0.cluster.isEmpty }) != nil else { return .found(file.hosts[0]) }
        guard !managers.isEmpty else {
            return .refuse(
                "none of the file's managers is a manager of the hosts' cluster",
                advice: "list a current manager under managers, or restore a backup on one host")
        }
        guard let (manager, view) = manager() else { return Self.awaitLeader }
        return addNodes(manager, view) ?? changeRoles(manager, view) ?? healthObstacle(view).map(Action.wait)
    }

    private func setRecoveryKey() -> Action? {
        guard file.recoveryKey != nil, let (manager, view) = manager(), view.lacksRecoveryKey else { return nil }
        return .setRecoveryKey(manager)
    }

    private func lockManagers() -> Action? {
        guard file.unlockKey != nil, let (manager, view) = manager(), !view.hasAutolock || isKeyUnsaved else {
            return nil
        }
        return .lock(manager)
    }

    private func addNodes(_ manager: Host, _ view: HostState) -> Action? {
        let outside = known.filter(\.state.cluster.isEmpty).map(\.host)
        for host in outside {
            guard let row = view.rows.first(where: { $0.name == host.name }) else { continue }
            // The host has lost its state. Its node's lease ends within seconds, unless another host runs that node.
            if row.isReady { return .wait("the earlier node \(host.name) to go down; another host may still run it") }
            return .changeNode(["rm", "--force", row.id], on: manager, "removing the earlier node \(host.name)")
        }
        guard let next = outside.first else { return nil }
        return .join(next.isManager ? [next] : outside, through: manager)
    }

    /// Managers come first in the file, so none is demoted before all are promoted.
    private func changeRoles(_ manager: Host, _ view: HostState) -> Action? {
        for host in file.hosts {
            guard let row = row(of: host, in: view), row.isManager != host.isManager else { continue }
            let verb = host.isManager ? "promote" : "demote"
            let text = host.isManager ? "promoting" : "demoting"
            return .changeNode([verb, row.id], on: manager, "\(text) \(host.name)")
        }
        return nil
    }

    /// What keeps the cluster from being healthy; `nil`: nothing.
    private func healthObstacle(_ view: HostState) -> String? {
        for (host, state) in known {
            guard state.hasSession, row(of: host, in: view)?.isReady == true else {
                return "\(host.name) to be ready; it reports: \(state.text("State"))"
            }
            guard host.isManager else { continue }
            guard let member = view.members.first(where: { $0["Node"]?.string == state.text("Node") }),
                member["Voter"]?.bool == true,
                member["Reachable"]?.bool == true, member["Recovering"]?.bool != true,
                member["Lag"]?.integer ?? 0 <= Self.maxLag
            else { return "manager \(host.name) to catch up and vote" }
            if member["Full"]?.bool == true { return "manager \(host.name), whose disk is full" }
        }
        return nil
    }
}

// MARK: - Upgrading

extension Plan {
    /// The package can't join an older cluster, and only an upgrade ends a pause.
    private var dueUpgrade: Action? {
        let advice = "run the command with --upgrade"
        if let host = first(where: { $0.installation.isPaused || $0.installation.isUnpackaged }) {
            return .refuse("\(host.name) waits for an upgrade", advice: advice)
        }
        guard survey.isTooOldToRoll else { return nil }
        return .refuse("the cluster is too old to run beside \(survey.version)", advice: advice)
    }

    private func upgradeHosts(isForced: Bool) -> Action {
        UpgradeChecks(survey: survey).refusal
            ?? StoppedUpgrade(file, states).nextAction(keyTrials: keyTrials, isForced: isForced)
            ?? upgradeNextHost(isForced: isForced)
    }

    private func upgradeNextHost(isForced: Bool) -> Action {
        // Replacing a daemon that is not running costs the cluster nothing, and is how a bad package is rolled back.
        if let host = outdated.first(where: { states[$0]?.status == nil && states[$0]?.package != "" }) {
            return .upgrade(host)
        }
        if let host = refusedHost { return .upgrade(host) }
        if let action = buildCluster() { return action }
        if let host = first(where: { $0.uptime < Self.steadySeconds }) { return .wait("\(host.name) to keep running") }
        let view = manager()?.state
        let leader = view?.members.first { $0["Leader"]?.bool == true }?["Node"]?.string
        guard let next = outdated.first(where: { states[$0]?.text("Node") != leader }) ?? outdated.first else {
            return .done
        }
        // Checked before the first host is upgraded, so that the cluster is not left half upgraded.
        guard
            isForced || !outdated.contains(where: \.isManager)
                || view?.leaderStatus?["SurvivableFailures"]?.integer ?? 0 > 0
        else {
            return .refuse(
                "the cluster would have no quorum while a manager restarts",
                advice: "have three healthy managers; or --force, and changes wait for some seconds")
        }
        return spareOlderNodes(view) ?? .upgrade(next)
    }

    /// An outdated host that is down because its release and the cluster's don't mix, so that waiting would not help.
    private var refusedHost: Host? {
        guard let level = survey.level, let view = manager()?.state, first(where: { $0.status == nil }) == nil else {
            return nil
        }
        let isRefused = level < Release.previousLevel ? Release.refusesOlder : Release.isRefused
        return outdated.first { isRefused(states[$0]?.package ?? "") && row(of: $0, in: view)?.isReady == false }
    }

    /// The first upgraded node would refuse an old worker, or a manager that still holds an old level.
    private func spareOlderNodes(_ view: HostState?) -> Action? {
        guard Release.refusesOlder(survey.version) else { return nil }
        let holder = managers.first { view?.holdsOldLevel(node: $0.state.text("Node")) == true }
        if let holder { return .restart(holder.host) }
        return outdated.first { Release.isRefused(states[$0]?.package ?? "") }.map(Action.upgrade)
    }
}

// MARK: - Removing

extension Plan {
    private func removeNode(_ name: String, isForced: Bool) -> Action {
        let own = known.first { $0.host.name == name && $0.state.status != nil }
        guard let (manager, view) = manager(but: name) else {
            guard managers.contains(where: { $0.host.name != name }) else {
                return .refuse("no other manager of the hosts file can be reached", advice: "add another manager first")
            }
            return Self.awaitLeader
        }
        guard let (host, state) = own, !state.cluster.isEmpty else {
            guard let row = view.rows.first(where: { $0.name == name }) else {
                return file.hosts.contains { $0.name == name } || isForced
                    ? .done
                    : .refuse("neither the hosts file nor the cluster has a host \(name)", advice: "conclave node ls")
            }
            guard own != nil || isForced else {
                return .refuse(
                    "the daemon of \(name) can't be reached, so it can't wipe its secrets and leave",
                    advice: "list the host in the file and bring it back; if it is lost for good, --force")
            }
            return .changeNode(["rm", "--force", row.id], on: manager, "removing the node \(name)")
        }
        guard let row = row(of: host, in: view) else { return .leave(host) }
        if !row.isDrained {
            return .changeNode(["update", "--availability", "drain", row.id], on: manager, "draining \(name)")
        }
        if state.hasTasks, state.hasSession { return .wait("the tasks of \(name) to stop") }
        return row.isManager
            ? .changeNode(["demote", row.id], on: manager, "demoting \(name)") : .leave(host)
    }
}
