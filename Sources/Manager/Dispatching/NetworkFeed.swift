import Meanings
import Model

/// What one node may see of the `NetworkDirectory`, and the rows that it is still owed.
///
/// A node sees the services and tasks of its own tasks' networks, and those with a port that every node answers. A
/// manager also sees those that drivers connect to. A node that sees any also gets all networks and peers.
struct NetworkFeed: Sendable {
    private var networks: Set<NetworkID> = []
    private var reached: Set<ServiceID> = []
    private(set) var isViewing = false
    private var owed: Set<NetworkRow.Key> = []
    /// Whether the node has been notified that its view is complete.
    private var isWhole = false

    /// Far fewer than the changes that an agent takes in one assignment.
    private static let rowsAtOnce = 8192

    var isDue: Bool { !owed.isEmpty || !isWhole }

    /// Takes the networks that the node's tasks have now.
    mutating func follow(
        _ networks: Set<NetworkID>, reaching reached: Set<ServiceID> = [], in directory: NetworkDirectory
    ) {
        let before = self
        self.networks = networks
        self.reached = reached
        isViewing = !networks.isEmpty || directory.publishers > 0 || !reached.isEmpty
        guard networks != before.networks || isViewing != before.isViewing || reached != before.reached else { return }
        for (key, row) in directory.rows where sees(row) != before.sees(row) { owed.insert(key) }
        for id in reached.symmetricDifference(before.reached) where sees(directory.rows[.service(id)]) {
            owed.insert(.service(id))
        }
    }

    mutating func noticeRow(_ key: NetworkRow.Key, _ old: NetworkRow?, _ new: NetworkRow?) {
        if sees(old) || sees(new) { owed.insert(key) }
    }

    /// The next rows to send; the last of a session's first rows says that the view is whole.
    mutating func takeRows(from directory: NetworkDirectory, at time: Timestamp) -> [NetworkRow] {
        let keys = owed.sorted().prefix(Self.rowsAtOnce)
        owed.subtract(keys)
        var rows = keys.map { key in directory.rows[key].flatMap { sees($0) ? $0 : nil } ?? NetworkRow(removing: key) }
        for index in rows.indices where !reached.isEmpty && !rows[index].isRemoved {
            if let id = rows[index].service?.serviceID { rows[index].service?.isReached = reached.contains(id) }
        }
        for index in rows.indices {
            guard var hold = rows[index].service?.hold else { continue }
            hold.milliseconds = time.milliseconds(until: exchange(&hold.until, with: .zero))
            rows[index].service?.hold = hold.milliseconds > 0 ? hold : nil
        }
        if !isWhole, owed.isEmpty {
            isWhole = true
            rows.append(NetworkRow())
        }
        return rows
    }

    func sees(_ row: NetworkRow?) -> Bool {
        guard let row, isViewing else { return false }
        if let service = row.service {
            return !service.ports.isEmpty || reached.contains(service.serviceID)
                || service.networks.contains { networks.contains($0.networkID) }
        }
        guard let task = row.task else { return true }
        return !task.ports.isEmpty || reached.contains(task.serviceID)
            || task.addresses.contains { networks.contains($0.networkID) }
    }
}
