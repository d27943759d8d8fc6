import Model
import Wire

extension StringMap {
    /// The options that say which server is meant.
    package var hostText: [String?] { ["host", "port", "address"].map { self[$0] } }
}

extension Secret {
    /// The command that lets the secret's programs reach their stopped server again. It names no other stack, which the
    /// reader may not see.
    package var serverStartAdvice: String {
        let own = meta?.stack ?? ""
        let isOwn = !own.isEmpty && boundServices.allSatisfy { $0.stack == own }
        return isOwn ? "conclave stack start \(own)" : "start the stack of its server, which conclave stack ls shows"
    }
}
