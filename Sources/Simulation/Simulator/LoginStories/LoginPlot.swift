import Bytes

/// Something that an owner does, or that happens to a cluster or its database, in a story about logins.
package enum LoginEvent: String, CaseIterable, Sendable {
    case rotation
    /// A rotation with `--overlap`.
    case overlap
    case rollback
    /// The rollout is aborted. If none goes on, a rotation begins first.
    case abort
    /// `secret retire`.
    case retire
    case newLeader = "new-leader"
    /// The server's logins go back to those from before some rotation, mostly the latest.
    case restoredDatabase = "restored-database"
    /// A rotation whose `prepare` times out. Its login appears later.
    case slowCommit = "slow-commit"
    /// A backup of the cluster. Every story begins with one.
    case backup

    // Each of these lasts until the next event is over.
    /// The rollout is paused, and later resumed. If none goes on, a rotation begins first.
    case pause
    /// The worker's daemon is killed, and its programs run on.
    case silentDaemon = "silent-daemon"
    /// The worker loses its power or its daemon, and `node lost` is run.
    case lostNode = "lost-node"
    case serverAway = "server-away"
    /// `stack stop`, and later `stack start`.
    case stop
    /// All managers lose their state, and the latest backup is restored.
    case restoredCluster = "restored-cluster"

    /// Every story of two events.
    package static var pairs: [[LoginEvent]] { allCases.flatMap { first in allCases.map { [first, $0] } } }
}

/// What happens in a story about logins, and to which applications.
package struct LoginPlot: Sendable, CustomStringConvertible {
    package var events: [LoginEvent]
    package var applications: [Application]
    package var seed: UInt64

    /// What is not given, the seed decides: two to seven events, and one to three applications.
    ///
    /// A story has few applications, because one that rightly keeps a login hides what would happen to the others.
    package init(events: [LoginEvent]? = nil, applications: [Application]? = nil, seed: UInt64) {
        var random = SplitMix(seed: ~seed)
        let count = [1, 1, 2, 3][Int.random(in: 0..<4, using: &random)]
        let chosen = applications ?? Array(Application.allCases.shuffled(using: &random).prefix(count))
        self.applications = Application.allCases.filter(chosen.contains)
        // Most events show something only beside a rotation.
        let weighted = LoginEvent.allCases + [.rotation, .rotation, .rotation, .overlap]
        let length = Int.random(in: 2...7, using: &random)
        self.events = events ?? (0..<length).compactMap { _ in weighted.randomElement(using: &random) }
        self.seed = seed
    }

    /// The arguments of `Tools/simulate` that play it.
    package var description: String {
        "--login-story \(events.map(\.rawValue).joined(separator: ",")) "
            + "--applications \(applications.map(\.rawValue).joined(separator: ",")) --seed \(seed)"
    }
}
