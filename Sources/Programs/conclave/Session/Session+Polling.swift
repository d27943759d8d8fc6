import Bytes
import Client
import CommandLine
import Glibc
import Meanings
import Model

extension Session {
    /// Asks the leader within the time that is left of a wait.
    typealias Asking = (Operation) throws(Failure) -> Reply

    /// The status as the leader sees it, which always has `keys`.
    func leaderStatus() throws(Failure) -> ClusterStatus {
        try ClusterStatus(leaders: try client().sendRequest(.getStatus(GetStatus())))
    }

    /// Repeats `look` every 100 ms until it finds nothing missing; less often if the daemon takes long to answer. Elections
    /// and restarts of the daemon are waited out.
    ///
    /// - Parameters:
    ///   - longest: how long to wait; `nil`: `--timeout`.
    ///   - firstPause: doubles up to 100 ms.
    ///   - look: returns what is still missing; `nil`: nothing.
    /// - Returns: what was missing when the time was over; `nil`: nothing.
    /// - Throws: a failure of `look` that waiting does not cure.
    func poll(
        for longest: Duration? = nil, firstPause: Duration = .milliseconds(100),
        _ look: (Asking) throws(Failure) -> String?
    ) throws(Failure) -> String? {
        let client = try client()
        let timeout = client.timeout
        defer { client.timeout = timeout }
        let limit = ContinuousClock.now + (longest ?? timeout)
        var backoff = Backoff(from: firstPause, upTo: .milliseconds(100))
        var missing = ""
        while true {
            var asking = Duration.zero
            do throws(Failure) {
                let found = try look { (operation) throws(Failure) in
                    try client.reconnectIfLost()
                    client.timeout = max(limit - .now, .milliseconds(500))
                    let begin = ContinuousClock.now
                    let reply = try client.sendRequest(operation)
                    asking += begin.duration(to: .now)
                    return shown(reply)
                }
                guard let found else { return nil }
                missing = found
            } catch {
                guard [.unavailable, .notLeader, .timedOut, .locked].contains(error.code) else { throw error }
                if missing.isEmpty || error.code != .timedOut { missing = error.message }
            }
            guard ContinuousClock.now < limit else { return missing }
            usleep(UInt32(max(backoff.takePause(), min(asking * 4, .seconds(1))) / .microseconds(1)))
        }
    }

    /// Polls for at most two minutes, or a given `--timeout`, until `work`, which the cluster does by itself, is done.
    ///
    /// - Throws: `timedOut`, with what is still missing.
    func awaitCompletion(of work: String, within limit: Duration? = nil, _ look: (Asking) throws(Failure) -> String?)
        throws(Failure)
    {
        // A node that fell silent during a change of its role counts as away only after about a minute.
        guard let missing = try poll(for: parsed.isGiven("timeout") ? nil : limit ?? .seconds(120), look) else {
            return
        }
        throw Failure(
            .timedOut, "\(work) is not complete yet, and continues in the background", why: missing,
            try: "conclave status")
    }

    /// Waits for at most 5 s until no reachable member is behind. Never fails: the change itself has been made.
    ///
    /// - Returns: the members that are behind, reachable or not; `nil`: the leader did not answer.
    func awaitMembers(behind isBehind: (MemberStatus) -> Bool) -> [MemberStatus]? {
        var behind: [MemberStatus]?
        _ = try? poll(for: .seconds(5), firstPause: .milliseconds(20)) { (ask) throws(Failure) in
            let status = try ClusterStatus(leaders: try ask(.getStatus(GetStatus())))
            // Only an administrator's status includes the members' progress.
            let members = status.limitingPermits == nil ? status.members.filter(isBehind) : []
            behind = members
            return members.contains(where: \.isInTouch) ? members.names : nil
        }
        return behind
    }
}

extension ClusterStatus {
    /// The status in a leader's reply.
    ///
    /// - Throws: `unavailable` if the reply does not describe the cluster's keys.
    init(leaders reply: Reply) throws(Failure) {
        guard case .status(let status)? = reply.result else { throw .unexpected }
        guard !status.locked else { throw .locked }
        // Only an administrator's status includes the keys.
        guard status.keys != nil || status.limitingPermits != nil else {
            throw status.role == .manager
                ? Failure(.unavailable, "the leader has not listed the cluster's keys yet", try: "conclave status")
                : Failure(.denied, "This node is not a swarm manager.", try: "the same command on a manager")
        }
        self = status
    }
}

extension MemberStatus {
    /// Whether the member is the leader, or the leader hears from it.
    var isInTouch: Bool { leader || reachable }
}

extension [MemberStatus] {
    /// `m1, m2 (unreachable), m3 (disk full)`.
    var names: String {
        map { $0.name + (!$0.isInTouch ? " (unreachable)" : $0.full ? " (disk full)" : "") }.joined(separator: ", ")
    }
}
