import Bytes
import Model
import SharedRules
import Store

// The edits of one user's row that `AccountRules` is made of. A permit that showed secrets' values is not deleted when
// it ends: it moves to `endedPermits`, since its user may still know them.

extension User {
    /// Whether nothing is left to say about a user that was removed.
    var isForgotten: Bool { removed != .zero && endedPermits.isEmpty }

    /// Drops the keys, invitations and tokens that have expired, and ends such permits. An expired
    /// permit begins a `Removal`, as if this entry had taken it away.
    mutating func forgetExpired(_ at: ApplyContext) {
        let time = at.time
        keys.removeAll { $0.expires.hasPassed(at: time) }
        invitations.removeAll { $0.expires.hasPassed(at: time) }
        spentTokens.removeAll { $0.expires.hasPassed(at: time) }
        endExpiredPermits(at: time, by: at.earlier.expiresPermitsQuietly ? .zero : at.index)
    }

    mutating func endExpiredPermits(at time: Timestamp, by removal: Index) {
        endPermits(at: nil, by: removal) { $0.expires.hasPassed(at: time) }
    }

    mutating func useInvitation(_ hash: Bytes) throws(Failure) -> OpenInvitation {
        guard let offset = invitations.firstIndex(where: { $0.hash == hash }) else { throw .invitationUnknown }
        return invitations.remove(at: offset)
    }

    var changedDuringLogin: Failure { Failure(.denied, "user \(name) was changed during the login", try: "again") }

    /// Takes permits away and gives others. Giving a permit again only changes when it expires.
    ///
    /// - Parameter removal: the entry to record in the permits that are taken away; zero: no `Removal` begins.
    mutating func changePermits(_ change: ChangeUser, at time: Timestamp, endingAt end: Timestamp, by removal: Index)
        throws(Failure)
    {
        for named in change.permitsRemoved {
            func matches(_ permit: Permit) -> Bool {
                permit.stack == named.stack
                    && (named.role == .unspecified ? permit.role != .admin : permit.role == named.role)
            }
            guard permits.contains(where: matches) else {
                throw Failure(.notFound, "user \(name) has no such permit", try: "conclave permit ls \(name)")
            }
            endPermits(at: end, by: removal, where: matches)
        }
        for given in change.permitsAdded {
            var permit = try given.checked(at: time)
            let held = permits.first { $0.role == permit.role && $0.stack == permit.stack }
            if let held, held.logs == permit.logs {
                permit.since = held.since
                permits.removeAll { $0 == held }
            } else {
                endPermits(at: end) { $0 == held }
            }
            permits.append(permit)
        }
    }

    mutating func markRemoved(at time: Timestamp, endingAt end: Timestamp, by removal: Index) {
        endPermits(at: end) { _ in true }
        // Also the permits that have expired.
        for offset in endedPermits.indices where endedPermits[offset].removal == .zero {
            endedPermits[offset].removal = removal
        }
        keys = []
        invitations = []
        spentTokens = []
        trust = nil
        signOn = nil
        serviceID = .none
        removed = time
    }

    /// - Parameter end: `nil`: the permits have expired.
    private mutating func endPermits(at end: Timestamp?, by removal: Index = .zero, where ends: (Permit) -> Bool) {
        for var permit in permits where ends(permit) && permit.showsValues {
            permit.expires = end ?? permit.expires
            permit.removal = removal
            endedPermits.append(permit)
        }
        permits.removeAll(where: ends)
    }

    func checkLimits() throws(Failure) {
        guard trust == nil || !permits.contains(where: { $0.role == .admin }) else {
            throw Failure(.invalid, "a user that logs in with a CI job's token can't be admin", try: "the role deploy")
        }
        guard permits.count <= StoreLimits.permits else {
            throw Failure(.invalid, "a user can have at most \(StoreLimits.permits) permits", try: "--all-stacks")
        }
        guard max(keys.count, spentTokens.count) <= StoreLimits.userKeys else {
            throw Failure(
                .unavailable, "user \(name) has \(StoreLimits.userKeys) keys or recent logins, which is the limit",
                try: "again when some have expired")
        }
    }
}

extension Permit {
    /// An ended permit that gave at least as much as both, for at least as long.
    func covering(_ other: Permit) -> Permit {
        var both = Permit(max(role, other.role), on: stack == other.stack ? stack : "", logs: logs || other.logs)
        both.since = min(since, other.since)
        both.expires = max(expires, other.expires)
        both.removal = max(removal, other.removal)
        guard !isOpen, !other.isOpen else { return both }
        both.settled = max(settled, other.settled)
        both.closed = max(closed, other.closed)
        return both
    }

    fileprivate func checked(at time: Timestamp) throws(Failure) -> Permit {
        guard UserRole.all.contains(role) else {
            throw Failure(.invalid, "unknown role", try: "view, operate, deploy or admin")
        }
        guard role != .admin || stack.isEmpty else {
            throw Failure(.invalid, "the role admin is for the whole cluster", try: "the role deploy for one stack")
        }
        if !stack.isEmpty { try Names.checkStack(stack) }
        guard !expires.hasPassed(at: time) else {
            throw Failure(.invalid, "the permit would have expired already", try: "a later --expires")
        }
        var permit = Permit(role, on: stack, logs: logs && role < .admin)
        permit.since = time
        permit.expires = expires
        return permit
    }
}
