extension Reaction {
    /// Whether the task is told of a change.
    package var notifies: Bool { !signal.isEmpty || !command.isEmpty }

    /// `none`, `restart`, `signal:HUP` or `exec:PATH ARG…`.
    public var onChangeText: String {
        if restart { return "restart" }
        if !signal.isEmpty { return "signal:\(signal)" }
        return command.isEmpty ? "none" : "exec:" + command.joined(separator: " ")
    }

    /// Sets what follows a change from `none`, `restart`, `signal:NAME` or `exec:PATH ARG…`.
    ///
    /// - Parameter split: splits a command line into words; `nil`: it can't be read.
    /// - Returns: whether the text is one of these.
    package mutating func readOnChange(_ text: String, split: (String) -> [String]?) -> Bool {
        let parts = text.split(separator: ":", maxSplits: 1).map(String.init)
        switch (parts.first, parts.count) {
        case ("none", 1): break
        case ("restart", 1): restart = true
        case ("signal", 2) where SignalName.number(parts[1]) != nil: signal = parts[1]
        case ("exec", 2):
            command = split(parts[1]) ?? []
            return !command.isEmpty
        default: return false
        }
        return true
    }

    /// Sets the verification from `PATH ARG…` or `verify:PATH ARG…`; returns whether the text can be read.
    package mutating func readVerify(_ text: String, split: (String) -> [String]?) -> Bool {
        verify = split(text.hasPrefix("verify:") ? String(text.dropFirst(7)) : text) ?? []
        return !verify.isEmpty
    }

    /// `nil` for a reaction that does nothing, so that it does not make two specs differ.
    package var unlessEmpty: Reaction? { notifies || restart || !verify.isEmpty ? self : nil }
}
