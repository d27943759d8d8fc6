import Model

// Problems that several programs report. Each is written once, so
// that `status`, the console and the metrics say the same.

extension Problem {
    /// Earlier releases compare this problem's warning.
    package static let backupOutdated = Problem(
        .backupOutdated, .cluster,
        "the last backup can't take the workers back, since keys were rotated or a manager left after it",
        try: "conclave backup create FILE")

    package static let backupBeforeMove = Problem(
        .backupOutdated, .cluster, "the last backup has a volume's earlier home, since the volume was moved after it",
        try: "conclave backup create FILE")

    package static let backupBeforeRevocation = Problem(
        .backupOutdated, .cluster,
        "the last backup would bring back a join token, a recovery key, the authority's root, or a leaked key or value, which was replaced after it",
        try: "conclave backup create FILE")

    package static let noLeader = Problem(
        .noLeader, .cluster, "the cluster has no leader: tasks keep running, but nothing can change",
        try: "start more than half of the managers; conclave status on a manager shows what each needs")

    package static func nodeRemoved(_ status: ClusterStatus) -> Problem {
        Problem(
            .nodeRemoved, .node(status.name, status.nodeID), Fault(text: Failure.nodeRemoved.message),
            try: Failure.nodeRemoved.advice)
    }

    /// The one problem that no daemon can report.
    package static func daemonDown(_ failure: Failure?, isRemote: Bool) -> Problem {
        let reasons = [failure?.message, failure?.why].compactMap(\.self).filter { !$0.isEmpty }
        guard !isRemote else {
            return Problem(
                .daemonDown, .cluster, Fault(text: reasons.joined(separator: ": ")), try: failure?.advice ?? "")
        }
        let text = (["the daemon does not answer"] + reasons.suffix(1)).joined(separator: ": ")
        return Problem(.daemonDown, .cluster, Fault(text: text), try: "systemctl status conclaved")
    }
}
