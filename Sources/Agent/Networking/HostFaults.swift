import Meanings
import Model

extension NetworkPlan {
    /// - Parameter own: the node's description, with the host's own routes and addresses.
    package static func overlapFault(of pool: NodePool, _ own: NodeNetwork) -> Fault? {
        guard let route = own.route(hiddenBy: pool.subnet) else { return nil }
        let others = ["198.19.0.0/16", "100.127.0.0/16", "10.191.0.0/16", "172.31.0.0/16"].compactMap { Subnet($0) }
        return Fault(
            .rangeOverlaps, text: "the nodes' addresses \(pool.subnet) hide the host's own route \(route)",
            subject: others.first { $0 != pool.subnet && own.route(hiddenBy: $0) == nil }?.description ?? "", advice: ""
        )
    }
}
