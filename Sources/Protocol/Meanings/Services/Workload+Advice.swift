import Model

extension Workload {
    /// How a user gives all of its programs the present values.
    package var restartAdvice: String {
        switch kind {
        case .service, .job: "conclave service update --force \(name)"
        case .grant: "restart the consumers that conclave grant ps \(name) lists"
        }
    }
}
