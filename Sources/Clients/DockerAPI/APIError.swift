import Model
import Text

/// A refusal, with Docker's status and words where Docker has them: its clients compare both.
package struct APIError: Error, Equatable {
    package let status: UInt32
    package let message: String

    static let outOfSequence = rpc(500, "Unknown", "update out of sequence")

    package init(_ status: UInt32, _ message: String) {
        self.status = status
        self.message = message
    }

    package var json: JSON { ["message": .string(message)] }

    static func rpc(_ status: UInt32, _ code: String, _ text: String) -> APIError {
        APIError(status, "rpc error: code = \(code) desc = \(text)")
    }

    static func invalid(_ text: String) -> APIError { rpc(400, "InvalidArgument", text) }

    static func unsupported(_ what: String, try advice: String) -> APIError {
        APIError(501, "Conclave does not support \(what); try: \(advice)")
    }
}

// MARK: - The daemon's failures

extension APIError {
    static let locked =
        #"Swarm is encrypted and needs to be unlocked before it can be used. Please use "docker swarm unlock" to unlock it."#

    /// The beginnings of the daemon's messages about its membership, and the rest of Docker's sentences.
    private static let memberships = [
        (
            "This node is not a swarm manager. Worker",
            " nodes can't be used to view or modify cluster state. Please run this command on a manager node or "
                + "promote the current node to a manager."
        ),
        (
            "This node is not a swarm manager.",
            #" Use "docker swarm init" or "docker swarm join" to connect this node to swarm and try again."#
        ),
        (
            "This node is already part of a swarm.",
            #" Use "docker swarm leave" to leave this swarm and join another one."#
        ),
        ("This node is not part of a swarm", ""),
        (
            "You are attempting to leave the swarm on a node that is participating as a manager. Removing the last",
            " manager erases all current state of the swarm. Use `--force` to ignore this message. "
        ),
    ]

    package init(_ failure: Failure) {
        let (message, explained) = (failure.message, failure.explanation)
        if let (start, rest) = Self.memberships.first(where: { message.hasPrefix($0.0) }) {
            self.init(503, start + rest)
            return
        }
        self =
            switch failure.code {
            case _ where message.hasPrefix("A valid join token") || message == "invalid join token":
                .invalid("A valid join token is necessary to join this cluster")
            case .notFound where message.hasPrefix("plugin "): .rpc(500, "Unknown", message)
            case .notFound: APIError(404, message.hasSuffix("not found") ? message : explained)
            case .invalid: .invalid(message.hasPrefix("invalid name") ? message : explained)
            case .conflict: Self.conflict(failure)
            case .denied: APIError(403, explained)
            case .locked: APIError(503, Self.locked)
            case .unavailable, .notLeader: APIError(503, explained)
            case .timedOut, .unknownOutcome: .rpc(503, "DeadlineExceeded", explained)
            case .unimplemented: APIError(501, explained)
            default: APIError(500, explained)
            }
    }

    /// The protocol has one code for what Docker tells apart.
    private static func conflict(_ failure: Failure) -> APIError {
        let message = failure.message
        if failure.isOfStaleRevision { return .outOfSequence }
        if message.hasPrefix("network with name") { return APIError(409, failure.explanation) }
        if message.hasSuffix("already exists") { return rpc(409, "AlreadyExists", message) }
        if message.hasPrefix("secret '") || message.hasPrefix("config '") { return invalid(message) }
        if message.hasPrefix("port ") { return invalid(failure.explanation) }
        if message.hasPrefix("You are attempting") { return APIError(503, failure.explanation) }
        return rpc(400, "FailedPrecondition", failure.advice == "--force" ? message : failure.explanation)
    }
}

extension Failure {
    /// What, why and what to do, on one line.
    package var explanation: String {
        message + (why.isEmpty ? "" : ": \(why)") + (advice.isEmpty ? "" : "; try: \(advice)")
    }
}
