import Wire

extension Versioned {
    /// Whether a version stands for a credential, which is prepared before its use and retired afterwards.
    @specialized(where Self == Secret)
    package func hasCredential(_ number: UInt64) -> Bool {
        !hook.isEmpty || self[version: number]?.obtained?.handle.isEmpty == false
    }
}

extension Obtained {
    /// Whether the credential came with the value, and can't be made again.
    package var isLease: Bool { !handle.isEmpty && !prepares }
}

extension StoredVersion {
    package var isGivenUp: Bool { credential == .retiring || credential == .retired }

    /// Whether the version's credential may be valid.
    package var isUnretired: Bool { hook != nil && credential != .retired }
}
