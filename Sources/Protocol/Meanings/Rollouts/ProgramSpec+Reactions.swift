import Model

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
