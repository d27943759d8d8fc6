extension GrantPosition {
    /// - Throws: `invalid`, with the rule for the name that is not valid.
    package func checkNames() throws(Failure) {
        guard !isValid else { return }
        let (kind, bytes, marks) =
            GrantPosition(grant: grant).isValid
            ? ("volume", GrantLimits.volumeBytes, "-_.") : ("grant", StoreLimits.serviceNameBytes, "-_")
        throw Failure(
            .invalid, "the name of the \(kind) is not valid",
            try: "at most \(bytes) characters of [a-zA-Z0-9\(marks)], beginning with a letter or digit")
    }
}
