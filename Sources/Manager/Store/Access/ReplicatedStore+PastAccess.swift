import Model

// MARK: - When access to values has ended

extension ReplicatedStore {
    /// Who could read values only before this time can't know any that is still kept.
    var oldestVersionTime: Timestamp? { secrets.lazy.compactMap { $0.value.versions.first?.created }.min() }

    /// The time to record for access that an entry ends: later than every version, permit and allowance that exists.
    ///
    /// An earlier leader's clock may have run ahead. By the entry's own time, a user would then seem to have lost
    /// access before a value was made, and `Readers` would leave the user out (U1).
    func endOfAccess(_ at: ApplyContext) -> Timestamp {
        var latest = Timestamp.zero
        for (_, secret) in secrets { for version in secret.versions { latest = max(latest, version.created) } }
        for (_, user) in users { for permit in user.permits { latest = max(latest, permit.since) } }
        for (_, row) in allowances { for allowance in row.allowances { latest = max(latest, allowance.since) } }
        return latest < at.time ? at.time : latest.adding(milliseconds: 1)
    }
}
