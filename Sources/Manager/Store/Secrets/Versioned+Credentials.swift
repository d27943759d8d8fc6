import Model

// A password is only useful while a server accepts it. That login on the server is the version's *credential*. Hooks or
// a driver create it before tasks get the version, and remove it once the version is *released*, which means that
// nothing needs it any more. These lookups read a credential's state:
//
//     none ──▶ preparing ──▶ prepared ──released──▶ retiring ──▶ retired ──needed again──▶ preparing
//                  └──failed──▶ doubtful ──released─────▲
//
// A hook is due for as long as the state says so, under any leader.

extension Secret {
    var hasDueHook: Bool {
        versions.haveHooks && versions.contains { $0.hasDueHook || $0.hook?.tries.contains(where: \.isDue) == true }
    }

    var dueTries: [HookCall] {
        versions.flatMap { version in
            (version.hook?.tries ?? []).filter(\.isDue).map {
                HookCall(secret: id, version: version.number, program: .trial, since: $0.asked)
            }
        }
    }
}

extension StoredVersion {
    package var hasDueHook: Bool { credential == .preparing || credential == .retiring }
    /// Whether the credential may exist, and is not being removed. A `prepare` that failed may have created it anyway.
    package var mayHaveCredential: Bool { credential == .prepared || credential == .doubtful }
}

extension Versioned {
    /// The earliest time at which an overlap ends or an old credential may be retired; `nil`: neither is pending.
    package var releaseTime: Timestamp? {
        guard versions.haveHooks else { return overlapEnd }
        return (oldCredentials.map { $0.hook?.retireAfter ?? .zero } + [overlapEnd].compactMap(\.self)).min()
    }

    /// Until when tasks also see the previous value; `nil`: they do not.
    package var overlapEnd: Timestamp? { standing.flatMap { $0.overlapEnd == .zero ? nil : $0.overlapEnd } }

    /// The versions other than the completed one whose credentials may exist.
    package var oldCredentials: [StoredVersion] {
        versions.filter { $0.mayHaveCredential && $0.number != completed }
    }
}
