import Model

/// What one node may see of the `NetworkDirectory`, and the rows that it is still owed.
///
/// A node sees the services and tasks of its own tasks' networks, and those with a port that every node answers. If it
/// sees any, it also gets all networks and peers.
struct NetworkFeed: Sendable {
    private var networks: Set<NetworkID> = []
    private(set) var isViewing = false
    private var owed: Set<NetworkRow.Key> = []
    /// Whether the node has been told that it has the whole view.
    private var isWhole = false

    /// Far fewer than the changes that an agent takes in one assignment.
    private static let rowsAtOnce = 8192

    var isDue: Bool { !owed.isEmpty || !isWhole }

    /// Takes the networks that the node's tasks have now.
    mutating func follow(_ networks: Set<NetworkID>, in directory: NetworkDirectory) {
        let before = self
        self.networks = networks
        isViewing = !networks.isEmpty || directory.publishers > 0
        guard networks != before.networks || isViewing != before.isViewing else { return }
        for (key, row) in directory.rows where sees(row) != before.sees(row) { owed.insert(key) }
    }

    mutating func noticeRow(_ key: NetworkRow.Key, _ old: NetworkRow?, _ new: NetworkRow?) {
        if sees(old) || sees(new) { owed.insert(key) }
    }

    /// The next rows to send; the last of a session's first rows says that the view is whole.
    mutating func takeRows(from directory: NetworkDirectory) -> [NetworkRow] {
        let keys = owed.sorted().prefix(Self.rowsAtOnce)
        owed.subtract(keys)
        var rows = keys.map { key in directory.rows[key].flatMap { sees($0) ? $0 : nil } ?? NetworkRow(removing: key) }
        if !isWhole, owed.isEmpty {
            isWhole = true
            rows.append(NetworkRow())
        }
        return rows
    }

    private func sees(_ row: NetworkRow?) -> Bool {
        guard let row, isViewing else { return false }
        if let service = row.service {
            return !service.ports.isEmpty || service.networks.contains { networks.contains($0.networkID) }
        }
        guard let task = row.task else { return true }
        return !task.ports.isEmpty || task.addresses.contains { networks.contains($0.networkID) }
    }
}
