import Wire

extension RotationSpec {
    package static let atExpiry = "expiry"
    package static let never = "never"

    /// Whether the cluster is asked to rotate by itself.
    package var isScheduled: Bool { !schedule.isEmpty && schedule != Self.never }

    /// Whether the schedule is an interval, or in cron's syntax.
    package var hasTimetable: Bool { isScheduled && schedule != Self.atExpiry }
}

extension RotationStatus {
    /// The pause after a refused login. Vault counts wrong logins, and locks a role, for 15 minutes.
    package static let refusalMilliseconds: UInt64 = 1_200_000
    /// How late a rotation may be, so that an election or a few retries raise no alert.
    package static let graceMilliseconds: UInt64 = 600_000
}

extension Secret {
    /// When the completed version is due to be replaced because of its age.
    package var renewalTime: Timestamp? {
        guard rotationSpec.schedule != RotationSpec.never, let version = self[version: completed] else { return nil }
        if spec?.driver != nil { return version.obtained?.renews.unlessZero }
        return rotationSpec.isScheduled ? version.created.twoThirds(to: version.expires).unlessZero : nil
    }

    /// When the next rotation is due, which may have passed; `nil`: none is planned.
    package var nextRotation: Timestamp? { nextRotation(renewingFrom: .zero) }

    /// When the leader may begin the next run: `nextRotation`, unless a user asks or a failure has left a pause.
    package var nextRotationRun: Timestamp? {
        guard let rotation, !rotation.awaitsService else { return nil }
        guard rotation.asked == .zero else { return .zero }
        let earliest = max(rotation.failures > 0 ? rotation.retry : .zero, rotation.restsUntil)
        return nextRotation(renewingFrom: rotation.retry).map { max($0, earliest) }
    }

    /// Whether the cluster is about to replace the completed version, so that its expiry needs no warning.
    package func isRenewedInTime(at time: Timestamp) -> Bool {
        guard renewalTime != nil, let version = self[version: completed] else { return false }
        // Not by `renewalTime`, which moves on while a source gives nothing newer.
        var due = version.created.twoThirds(to: version.expires)
        // A source that has just given a chain that is about to expire will give the same one again.
        if version.certificateWarning != .zero, version.certificateWarning < version.created { due = .zero }
        return time < min(due.adding(milliseconds: RotationStatus.graceMilliseconds), version.expires)
    }

    private func nextRotation(renewingFrom earliest: Timestamp) -> Timestamp? {
        // The authority is replaced only on request, and a failure is reported to the user who asked.
        guard let rotation, authority == nil, !rotation.awaitsService else { return nil }
        let owed = rotation.rolloutID == .none ? rotation.owed.unlessZero : nil
        // A secret whose last credential is given up is about to be removed.
        guard self[version: completed]?.isGivenUp != true else { return owed }
        return [rotation.next.unlessZero, owed, renewalTime.map { max($0, earliest) }].compactMap { $0 }.min()
    }
}
