extension Reaction {
    /// `nil` for a reaction that does nothing, so that it does not make two specs differ.
    package var unlessEmpty: Reaction? { notifies || restart || !verify.isEmpty ? self : nil }

    /// A service's reaction for a file that may have one of its own, which wins part by part.
    package func overridden(by own: Reaction?) -> Reaction? {
        guard var reaction = own else { return unlessEmpty }
        if !reaction.notifies, !reaction.restart, !reaction.silent {
            reaction.signal = signal
            reaction.command = command
            reaction.restart = restart
        }
        // A check that was written for files that change in place is not run for one that restarts the task.
        if reaction.verify.isEmpty, restart || !reaction.restart { reaction.verify = verify }
        if reaction.timeoutMilliseconds == 0 { reaction.timeoutMilliseconds = timeoutMilliseconds }
        return reaction.unlessEmpty
    }
}
