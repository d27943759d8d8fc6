import Model

extension Reaction {
    /// `none`, `restart`, `signal:HUP` or `exec:PATH ARG…`.
    public var onChangeText: String {
        if restart || command == [Self.restartConsumers] { return "restart" }
        if command == [Self.reloadConsumers] { return "reload" }
        if !signal.isEmpty { return "signal:\(signal)" }
        return command.isEmpty ? "none" : "exec:" + command.joined(separator: " ")
    }

    /// Sets what follows a change from `none`, `restart`, `signal:NAME` or `exec:PATH ARG…`.
    ///
    /// - Parameter split: turns a command line into a program and its arguments.
    /// - Returns: whether the text is one of these.
    package mutating func readOnChange<Refusal>(_ text: String, split: (String) throws(Refusal) -> [String])
        throws(Refusal) -> Bool
    {
        signal = ""
        command = []
        restart = false
        silent = false
        let parts = text.split(separator: ":", maxSplits: 1).map(String.init)
        switch (parts.first, parts.count) {
        case ("none", 1): silent = true
        case ("restart", 1): restart = true
        case ("signal", 2) where SignalName.number(parts[1]) != nil: signal = parts[1]
        case ("exec", 2):
            command = try split(parts[1])
            return !command.isEmpty
        default: return false
        }
        return true
    }

    /// Sets the verification from `PATH ARG…` or `verify:PATH ARG…`; returns whether the text can be read.
    package mutating func readVerify<Refusal>(_ text: String, split: (String) throws(Refusal) -> [String])
        throws(Refusal) -> Bool
    {
        verify = try split(text.hasPrefix("verify:") ? String(text.dropFirst(7)) : text)
        return !verify.isEmpty
    }
}
