import Client
import CommandLine
import Linux
import Meanings
import Model

// MARK: - Whom a command asks, and as whom

extension Session {
    /// The context in force; empty: the one in `CONCLAVE_CREDENTIAL`; `nil`: the command uses a control socket.
    var contextName: String? {
        host.hasPrefix(ContextSource.scheme) ? String(host.dropFirst(ContextSource.scheme.count)) : nil
    }

    /// Whether the command talks to a node through that node's own socket, and so sees its files.
    var isOnNode: Bool { contextName == nil && !host.hasPrefix("ssh://") }

    /// The first of these that is set decides: `--host`, `--context`, their two variables, `CONCLAVE_CREDENTIAL`, and the
    /// context in use.
    var host: String {
        func isSet(_ variable: String) -> Bool { environmentVariable(variable)?.isEmpty == false }
        let socket = parsed.text("host") ?? ""
        func host(of context: String) -> String {
            context == ContextFiles.defaultName ? socket : ContextSource.scheme + context
        }
        if parsed.isGiven("host") || isSet("CONCLAVE_HOST") && !parsed.isGiven("context") { return socket }
        if let named = parsed.text("context"), !named.isEmpty { return host(of: named) }
        return isSet(ContextSource.variable) ? ContextSource.scheme : ContextFiles().selected.map(host) ?? socket
    }

    /// The permits of a user who is not an administrator; `nil`: the command may do everything.
    func limitingPermits() throws(Failure) -> [Permit]? {
        guard contextName != nil else { return nil }
        return try client().localStatus().limitingPermits
    }
}
