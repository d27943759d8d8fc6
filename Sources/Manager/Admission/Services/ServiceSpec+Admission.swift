import Applying
import Meanings
import Model

// A spec within the size limit can still hold thousands of constraints or mounts, which would keep a leader or a node
// busy for seconds. So the leader bounds each such list before it proposes the spec. Apply does not, so that entries of
// releases without these bounds still apply.

extension ServiceSpec {
    /// Refuses lists that are too long, an entry for `/etc/hosts` with several lines, and targets that no node could
    /// mount.
    func checkAdmissible() throws(Failure) {
        let placement = task?.placement ?? Placement()
        let longest = (placement.constraints + placement.spread).map(\.utf8.count).max() ?? 0
        let bounds = [
            ("constraints", placement.constraints.count, StoreLimits.constraints),
            ("placement preferences", placement.spread.count, StoreLimits.preferences),
            ("bytes in a constraint or preference", longest, StoreLimits.placementBytes),
            ("mounts", task?.program?.mounts.count ?? 0, StoreLimits.attachments),
            ("aliases and links", aliases.count + links.count, StoreLimits.attachments),
            ("networks", task?.networks.count ?? 0, StoreLimits.attachments),
        ]
        for (what, count, most) in bounds where count > most {
            throw Failure(.invalid, "service \(name) has \(count) \(what); at most \(most) are allowed")
        }
        guard task?.program?.hosts.contains(where: { $0.utf8.contains(UInt8(ascii: "\n")) }) != true else {
            throw Failure(.invalid, "an entry for /etc/hosts must be one line")
        }
        try Targets.admitTargets(self)
    }
}
