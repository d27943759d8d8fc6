import Compose

/// The upgrade of a cluster that is too old to run beside the package: all of its managers are stopped at once.
///
///     check ─▶ try the key ─▶ stage ─▶ pause, copy the managers ─▶ the workers ─▶ install on the managers ─▶ resume them
///                                                                  ╰ pause, copy, install, resume
///
/// Like `Plan`, which then unlocks the managers and waits for them, it remembers nothing. The hosts' marks tell how far
/// an earlier run has come. The workers go first, since the new managers would refuse them.
package struct StoppedUpgrade {
    package typealias Host = HostsFile.Host

    package enum Step: Equatable, Sendable {
        /// Finds out whether each of these managers is locked on disk, and whether the unlock key opens it.
        case tryKey
        /// Uploads the package, and has apt fetch what it depends on.
        case stage
        case pause, copy, install, resume
    }

    /// The result of `Step.tryKey` on one manager.
    package enum KeyTrial: Equatable, Sendable {
        case notLocked, opens, noKey
        /// The text says why.
        case fails(String)
    }

    let survey: UpgradeSurvey

    package init(_ file: HostsFile, _ states: [Host: HostState]) { survey = UpgradeSurvey(file, states) }

    /// Whether the managers are stopped for this upgrade, or have to be.
    package var stopsManagers: Bool { survey.stopsManagers }

    /// `nil`: nothing is left that needs a pause.
    func nextAction(keyTrials: [Host: KeyTrial], isForced: Bool) -> Plan.Action? {
        guard stopsManagers || !workers.isEmpty else { return nil }
        if let lost = survey.file.hosts.first(where: { host in !survey.known.contains { $0.host == host } }) {
            return .wait("\(lost.name) to answer over ssh")
        }
        let pending = stopsManagers && survey.managers.contains { survey.needsPackage($0.state) } ? survey.managers : []
        let all = pending + workers.filter { survey.needsPackage($0.state) }
        return UpgradeChecks(survey: survey).refusal(ofPausing: all, isForced: isForced) ?? tryKey(keyTrials)
            ?? step(.stage, all) { survey.needsPackage($0) && $0.installation.staged != survey.version }
            ?? pauseAndCopy(pending) ?? upgradeWorkers() ?? step(.install, pending, where: survey.needsPackage)
            ?? step(.resume, survey.managers, where: \.installation.isPaused)
    }

    /// The workers that are upgraded in a pause. That of 0.1.0 always is, since its unit has to be replaced.
    private var workers: [UpgradeSurvey.Known] {
        guard !stopsManagers else { return survey.workers }
        return survey.workers.filter { $0.state.installation.isPaused || $0.state.installation.isUnpackaged }
    }

    private func step(_ step: Step, _ hosts: [UpgradeSurvey.Known], where isDue: (HostState) -> Bool) -> Plan.Action? {
        let due = hosts.filter { isDue($0.state) }.map(\.host)
        return due.isEmpty ? nil : .stopped(step, due)
    }

    /// Managers that are all stopped can't unlock each other.
    private func tryKey(_ trials: [Host: KeyTrial]) -> Plan.Action? {
        guard stopsManagers else { return nil }
        let managers = survey.managers.filter(\.state.hasNode).map(\.host)
        for host in managers {
            switch trials[host] {
            case nil: return .stopped(.tryKey, managers)
            case .notLocked, .opens: continue
            case .noKey:
                return .refuse(
                    "this upgrade stops all managers, and then only the unlock key opens \(host.name)",
                    advice: "name the key's file with --unlock-file; conclave swarm unlock-key -q prints the key")
            case .fails(let why):
                return .refuse(
                    "this upgrade stops all managers, but the unlock key does not open \(host.name): \(why)",
                    advice: "conclave swarm unlock-key -q prints the current key")
            }
        }
        return nil
    }

    private func pauseAndCopy(_ hosts: [UpgradeSurvey.Known]) -> Plan.Action? {
        step(.pause, hosts) { !$0.installation.isPaused || $0.installation.isRunning }
            ?? step(.copy, hosts) { $0.hasNode && !$0.installation.isCopied }
    }

    /// One worker proves that the package's daemon runs. The others go together, since the cluster waits for them.
    private func upgradeWorkers() -> Plan.Action? {
        let outdated = workers.filter { survey.needsPackage($0.state) }
        let upgraded = workers.filter { !survey.needsPackage($0.state) }
        let next = upgraded.isEmpty ? Array(outdated.prefix(1)) : outdated
        return step(.resume, upgraded) { $0.installation.isPaused || $0.status == nil } ?? pauseAndCopy(next)
            ?? step(.install, next) { _ in true }
    }
}

// MARK: - After a failure

extension StoppedUpgrade {
    /// The paused hosts to start again after a failure: all, unless a manager has the package already, or a part of it.
    ///
    /// A manager that can't be reached is no danger. If it has the package, it is still paused.
    package var hostsToRevive: [Host] {
        guard survey.managers.allSatisfy({ isUntouched($0.state) }) else { return [] }
        return survey.nodes.filter(\.state.installation.isPaused).map(\.host)
    }

    /// Those of them that still have their earlier release, so that their copies serve nothing.
    package var hostsWithNeedlessCopy: [Host] {
        survey.nodes.filter { isUntouched($0.state) }.map(\.host).filter(hostsToRevive.contains)
    }

    private func isUntouched(_ state: HostState) -> Bool {
        survey.needsPackage(state) && !state.release.isEmpty && !Release.refusesOlder(state.release)
    }
}
