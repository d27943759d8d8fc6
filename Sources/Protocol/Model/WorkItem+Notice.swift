extension WorkItem {
    /// The notice to an operator about a skipped work item: the cause, the consequence and the remedy.
    ///
    /// - Parameter name: of the work item's service or node; `nil`: only its ID is known.
    package func notice(of daemon: String, naming name: String? = nil) -> String {
        let service = "service \(name ?? service.description)"
        let node = "node \(name ?? node.description)"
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
            case .reporting: ("looking for problems", "it logs and sends none \(restart)")
            case .saving where object == .none:
                ("saving the state", "it takes no snapshots or scheduled backups \(restart)")
            case .saving:
                ("saving \(service)", "it takes no snapshots or scheduled backups until the service is removed")
            }
        return "\(daemon) crashed \(CrashQuarantine.crashes) times while \(doing); \(consequence)"
    }
}
