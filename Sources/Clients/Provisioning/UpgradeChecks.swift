import Compose
import Text

/// The reasons for which an upgrade must not begin, or go on. Each would otherwise show only when daemons are stopped.
struct UpgradeChecks {
    /// The room that must remain after a copy: for the package, and for the log of a manager that starts.
    private static let spareBytes: Int64 = 256 << 20

    let survey: UpgradeSurvey

    /// The first reason that applies to any upgrade.
    var refusal: Plan.Action? {
        guard Release.refusesOlder(survey.version) else { return nil }
        return heldLevel ?? unlistedOldNode
    }

    /// The first reason that applies to an upgrade for which `hosts` are paused.
    func refusal(ofPausing hosts: [UpgradeSurvey.Known], isForced: Bool) -> Plan.Action? {
        let ofManagers = survey.stopsManagers ? unlistedManager ?? (isForced ? nil : unknownNodes) : nil
        return ofManagers ?? hosts.lazy.compactMap(Self.obstacle).first
    }

    private var heldLevel: Plan.Action? {
        let places = survey.known.flatMap { host, state in
            state.installation.holds.filter { $0.level < Release.previousLevel }.map { "\(host.name) in \($0.place)" }
        }
        guard !places.isEmpty else { return nil }
        return .refuse(
            "\(survey.version) does not start with a hold-level below \(Release.previousLevel), which is set on "
                + places.joined(separator: ", and on "),
            advice: "delete that setting, and run the command again; the daemon needs no restart")
    }

    /// Once a manager refuses older nodes, it is too late to spare them.
    private var unlistedOldNode: Plan.Action? {
        guard let view = survey.view, !survey.managers.contains(where: { Release.refusesOlder($0.state.release) })
        else { return nil }
        let old = view.rows.filter { !isListed(node: $0.id, named: $0.name) && view.isRefused(node: $0.id) }
        guard !old.isEmpty else { return nil }
        return .refuse(
            "\(survey.version) would refuse these nodes, which are below feature level \(Release.previousLevel) and "
                + "not in the hosts file: \(old.map(\.name).joined(separator: ", ").printable)",
            advice: "add them to the file, since a refused node counts as down, and gets no new values; remove "
                + "one that is lost for good with conclave node rm --force")
    }

    /// A manager without a leader still knows the members.
    private var unlistedManager: Plan.Action? {
        let members = survey.view?.members ?? survey.managers.flatMap { $0.state.status?["Members"]?.array ?? [] }
        let names = members.compactMap { $0["Name"]?.string }.filter { !$0.isEmpty }
        guard let name = names.first(where: { name in !survey.managers.contains { $0.host.name == name } }) else {
            return nil
        }
        return .refuse(
            "every manager must be stopped for this upgrade, but \(name.printable) is not among the file's managers, "
                + "or has lost its state",
            advice: "list it under managers; if it is lost for good, conclave node demote and conclave node rm --force")
    }

    /// A run that has paused a manager had a leader to ask.
    private var unknownNodes: Plan.Action? {
        guard survey.view == nil, !survey.hasPausedManager else { return nil }
        return .refuse(
            "the cluster has no leader, who could tell whether the hosts file lists all of its nodes",
            advice: "start and unlock the managers; or --force, if the file lists every node")
    }

    /// Nodes can share a name. The ID decides between them, if the host tells it.
    private func isListed(node id: String, named name: String) -> Bool {
        let told = survey.known.first { $0.host.name == name }?.state.text("Node") ?? ""
        return survey.file.hosts.contains { $0.name == name } && (told.isEmpty || told == id)
    }

    private static func obstacle(on host: HostsFile.Host, _ state: HostState) -> Plan.Action? {
        let files = state.installation
        guard !files.hasUnmovedOptions else {
            return .refuse(
                "\(host.name) has options in /etc/default/conclaved, which the package's daemon does not read",
                advice: "write them into /etc/conclave/conclaved.conf too, as lines such as listen = 0.0.0.0:7377")
        }
        guard files.stateLevel != nil || state.cluster.isEmpty else {
            return .refuse(
                "the state of \(host.name) can't be copied, since it is not in \(files.directory)",
                advice: "set state-dir in its /etc/conclave/conclaved.conf")
        }
        let needed = files.stateBytes + spareBytes
        guard !files.isCopied, files.freeBytes < needed else { return nil }
        return .refuse(
            "\(host.name) has no room for a copy of \(files.directory): \(Quantities.bytes(needed)) must be free on "
                + "its file system, and \(Quantities.bytes(files.freeBytes)) are",
            advice: "make room there, and run the command again")
    }
}
