import Bytes
import Meanings
import Model
import Wire

/// The rows that the leader has sent this node: peers, networks, and the services and tasks that it may reach.
///
/// The view outlasts sessions and leaders, so traffic goes on while no manager answers. Rows of an earlier session are
/// dropped only once the new one says that the view is whole.
package struct NetworkView: Equatable, Sendable {
    package private(set) var rows: [NetworkRow.Key: NetworkRow] = [:]
    /// Whether a leader has ever completed the view. Until then it says nothing about what is absent.
    package private(set) var isKnown = false
    /// The rows of earlier sessions that this one has not named yet.
    private var unconfirmed: Set<NetworkRow.Key> = []

    package init() {}

    /// - Parameter time: by this node's clock, from which the rows' holds count.
    package mutating func takeRows(_ taken: [NetworkRow], beginsSession: Bool, at time: Timestamp = .zero) {
        if beginsSession { unconfirmed = Set(rows.keys) }
        for var row in taken {
            guard let key = row.key else {
                for key in exchange(&unconfirmed, with: []) { rows[key] = nil }
                isKnown = true
                continue
            }
            unconfirmed.remove(key)
            if let state = row.task?.state { row.task?.state = Self.state(state, after: rows[key]?.task?.state) }
            if let left = row.service?.hold?.milliseconds { row.service?.hold?.until = time.adding(milliseconds: left) }
            rows[key] = row.isRemoved ? nil : row
        }
    }

    /// In a view, `lost` is the state only of a task that took traffic before.
    private static func state(_ reported: EndpointState, after known: EndpointState?) -> EndpointState {
        switch reported {
        case .unspecified: known ?? .unready
        case .lost: known == .ready || known == .lost ? .lost : .unready
        case .ready: .ready
        default: .unready
        }
    }

    var peers: [NetworkPeer] { rows.values.compactMap(\.peer).sorted { $0.number < $1.number } }
    var networks: [Network] { rows.values.compactMap(\.network).sorted { $0.id < $1.id } }
    var services: [ServiceEndpoint] { rows.values.compactMap(\.service).sorted { $0.serviceID < $1.serviceID } }
    var tasks: [TaskEndpoint] { rows.values.compactMap(\.task).sorted { $0.taskID < $1.taskID } }
}

// MARK: - For the next daemon

extension NetworkView {
    package var encoded: Bytes {
        let all = rows.keys.sorted().map { rows[$0] } + [NetworkRow()]
        return Assignment {
            $0.changes = all.map { row in AssignmentChange { $0.thing = row.map { .networkRow($0) } } }
        }
        .encoded()
    }

    package init(encoded: Bytes) throws(WireError) {
        let saved = try Assignment.decode(copying: encoded, elements: .max)
        for case .networkRow(let row)? in saved.changes.map(\.thing) {
            if let key = row.key { rows[key] = row } else { isKnown = true }
        }
    }
}
