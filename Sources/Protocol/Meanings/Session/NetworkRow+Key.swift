import Model
import Wire

extension NetworkRow {
    /// Names a row.
    package enum Key: Hashable, Comparable, Sendable {
        case peer(NodeID)
        case network(NetworkID)
        case service(ServiceID)
        case task(TaskID)
    }

    /// `nil`: the row says that the view is whole.
    package var key: Key? {
        if let peer { return .peer(peer.nodeID) }
        if let network { return .network(network.id) }
        if let service { return .service(service.serviceID) }
        return task.map { .task($0.taskID) }
    }

    /// The row that takes `key` out of a view.
    package init(removing key: Key) {
        self.init()
        isRemoved = true
        switch key {
        case .peer(let id): peer = NetworkPeer { $0.nodeID = id }
        case .network(let id): network = Network { $0.id = id }
        case .service(let id): service = ServiceEndpoint { $0.serviceID = id }
        case .task(let id): task = TaskEndpoint { $0.taskID = id }
        }
    }
}
