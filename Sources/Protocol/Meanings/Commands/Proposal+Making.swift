import Model
import Wire

extension Proposal {
    /// The proposal for a client's request, with its actor and the fields that bind the request's ID to its content.
    ///
    /// - Parameters:
    ///   - command: `nil` to look up whether the request was executed before.
    ///   - time: the leader's wall clock.
    package init(_ command: Command?, for request: Request, at time: Timestamp) {
        self.init()
        self.command = command
        self.time = time
        actor = request.actor
        via = request.via
        self.request = request.id
        digest = request.digest
        known = request.known
    }

    /// The proposal for a command of the cluster itself; `cause` is recorded as the actor's name.
    package init(_ command: Command, cause: String = "", at time: Timestamp) {
        var actor = Actor()
        actor.kind = .cluster
        actor.name = cause
        self.init(command, for: Request { $0.actor = actor }, at: time)
    }
}
