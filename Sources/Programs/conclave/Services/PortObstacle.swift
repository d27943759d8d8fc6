import Model

/// A node's report that it could not open one of a service's published ports.
struct PortObstacle: Equatable {
    let node: String
    /// Such as `8080/tcp`.
    let port: String
    let problem: String

    /// The obstacles on the nodes that are ready. A port in host mode matters only where a task runs.
    static func all(of service: Service, _ tasks: [StoredTask], on nodes: [Node]) -> [PortObstacle] {
        nodes.filter { $0.status?.state == .ready }.flatMap { node -> [PortObstacle] in
            guard let faults = node.description?.faults, !faults.isEmpty else { return [] }
            let own = tasks.filter { $0.nodeID == node.id && $0.isActive }.flatMap(\.ports).filter(\.isHostMode)
            return (service.ports.filter { !$0.isHostMode } + own).map(\.publishedText).compactMap { port in
                faults.first { $0.reason == .portRefused && $0.subject == port }.map {
                    PortObstacle(node: node.name, port: port, problem: $0.text)
                }
            }
        }
    }

    /// The failure of a wait for the service; `nil`: there is no obstacle.
    static func failure(_ obstacles: [PortObstacle], service: String) -> Failure? {
        guard let first = obstacles.first else { return nil }
        let others = Set(obstacles.map(\.node)).count - 1
        return Failure(
            .conflict,
            "service \(service) runs, but port \(first.port) is not open on node \(first.node)"
                + (others == 0 ? "" : "; \(others) more \(others == 1 ? "node has" : "nodes have") such a problem"),
            why: first.problem, try: "free the port on that host, or publish another; conclave status lists the nodes")
    }
}
