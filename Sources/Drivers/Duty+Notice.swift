import Model
import Store

extension Duty {
    /// What an operator is told of a duty that is left out: the cause, the consequence and the way out.
    ///
    /// - Parameter store: for names; a worker has none.
    func notice(of daemon: String, _ store: ReplicatedStore?) -> String {
        let service = "service \(store?.service(service)?.name ?? service.description)"
        let node = "node \(store?.node(node)?.name ?? node.description)"
        let change = "until the service is updated or removed"
        let restart = "until this daemon is restarted"
        let (doing, consequence) =
            switch kind {
            case .planning where object == .none: ("planning", "it starts and replaces no tasks \(restart)")
            case .planning: ("planning \(service)", "it leaves the tasks as they are \(change)")
            case .assigning: ("assigning \(service)", "it sends no new tasks or values \(change)")
            case .sending:
                ("sending to \(node)", "it sends nothing until a service there is removed or the node is drained")
            case .listening: ("listening to \(node)", "it turns that node away \(restart)")
            case .running: ("running \(service)", "it rejects the tasks \(change)")
            case .saving where object == .none:
                ("saving the state", "it takes no snapshots or scheduled backups \(restart)")
            case .saving:
                ("saving \(service)", "it takes no snapshots or scheduled backups until the service is removed")
            }
        return "\(daemon) crashed \(Caution.crashes) times while \(doing); \(consequence)"
    }
}

extension Caution {
    /// A sentence for each duty that is left out and, as far as `store` tells, still called for.
    func notices(of daemon: String, _ store: ReplicatedStore?) -> [String] {
        omitted.filter { store?.hasWork(for: $0) ?? true }.map { $0.notice(of: daemon, store) }
    }
}
