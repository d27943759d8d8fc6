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

extension ProgramSpec {
    /// Drops the reactions that say nothing, so that they do not make two specs differ.
    package mutating func dropEmptyReactions() {
        reaction?.silent = false
        reaction = reaction?.unlessEmpty
        editReactions { [isShared = reaction != nil] own in
            if !isShared { own?.silent = false }
            return isShared && own != Reaction() ? own : own?.unlessEmpty
        }
    }

    /// Gives each file the reaction that applies to it, for a node whose version knows none for a whole service.
    package mutating func spreadReaction() {
        guard var shared = reaction else { return }
        // As a file's own, this check would refuse a password for not being a certificate.
        if shared.verify == [Reaction.certificateCheck] { shared.verify = [] }
        editReactions { shared.overridden(by: $0) ?? $0 }
    }

    private mutating func editReactions(_ edit: (inout Reaction?) -> Reaction?) {
        for index in secrets.indices { secrets[index].reaction = edit(&secrets[index].reaction) }
        for index in configs.indices { configs[index].reaction = edit(&configs[index].reaction) }
    }
}
