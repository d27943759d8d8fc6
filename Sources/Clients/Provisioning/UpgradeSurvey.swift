import Compose

/// The hosts of a hosts file, as far as their releases and levels matter for an upgrade.
///
/// Only the file's managers are believed about the cluster.
struct UpgradeSurvey {
    typealias Host = HostsFile.Host
    typealias Known = (host: Host, state: HostState)

    let file: HostsFile
    /// The hosts that can be reached, in the file's order.
    let known: [Known]

    init(_ file: HostsFile, _ states: [Host: HostState]) {
        self.file = file
        known = file.hosts.compactMap { host in states[host].map { (host, $0) } }
    }

    /// The version of the file's package.
    var version: String { file.packages[0].version }
    /// The hosts that have a node, or that an upgrade has paused.
    var nodes: [Known] { known.filter { $0.state.hasNode || $0.state.installation.isPaused } }
    var managers: [Known] { nodes.filter(\.host.isManager) }
    var workers: [Known] { nodes.filter { !$0.host.isManager } }
    /// The state of a manager that has a leader.
    var view: HostState? { managers.first { !$0.state.rows.isEmpty }?.state }

    /// The cluster's feature level: the highest that any manager has reached. `nil`: no manager tells.
    var level: Int64? { managers.compactMap(\.state.level).max() }

    func needsPackage(_ state: HostState) -> Bool { state.package != version || state.installation.isUnpackaged }

    /// Whether the package's managers would refuse those that run now.
    var isTooOldToRoll: Bool {
        guard Release.refusesOlder(version), let level, level < Release.previousLevel else { return false }
        return managers.contains { needsPackage($0.state) }
    }

    var hasPausedManager: Bool { managers.contains(where: \.state.installation.isPaused) }

    /// Whether the managers are upgraded together. Once one is paused that is finished, whatever the package.
    var stopsManagers: Bool { isTooOldToRoll || hasPausedManager }
}
