import Bytes
import Model
import Text

/// The sessions that a server shows for an old login, and whether one of them means that the login is in use.
///
/// The driver gives each session's ages by the server's clock, and the leader knows when the driver ran by its own. So a
/// session's time is known to within the length of that run, and no two clocks are compared.
package struct SessionList {
    private struct Session {
        let id: UInt64
        /// In milliseconds; `nil`: the server does not say.
        let begunAgo: UInt64?
        let activeAgo: UInt64
        let address: String
    }

    /// The files to collect from the run's folder; the first is standard output.
    package static let paths = ["output/value", "output/sessions"]
    /// A pooler resets a connection a moment after its client has gone.
    private static let resetMilliseconds: UInt64 = 100
    /// How long sessions are watched once they can count: after the tasks' end, and after the minute that follows a notice.
    private static let watchAfterEndMilliseconds: UInt64 = 4000
    private static let watchAfterNoticeMilliseconds: UInt64 = 30_000
    private static let addressBytes = 64

    private let counter: UInt64
    private let sessions: [Session]

    /// - Parameter text: the server's counter, then a line `ID BEGUN ACTIVE ADDRESS` for each session.
    package init(_ text: String) {
        let lines = text.split(separator: "\n").map { $0.split(separator: " ") }
        counter = lines.first?.first.flatMap { UInt64($0) } ?? 0
        sessions = lines.dropFirst().compactMap { words in
            guard words.count == 4, let id = UInt64(words[0]), let active = UInt64(words[2]) else { return nil }
            return Session(
                id: id, begunAgo: UInt64(words[1]), activeAgo: active,
                address: String(words[3]).printable.prefix(bytes: Self.addressBytes))
        }
    }

    /// Why the login stays for now; `nil`: its sessions, if it has any, are leftovers.
    ///
    /// - Parameters:
    ///   - known: as in `HookStatus.sessionCounter`.
    ///   - run: from the driver's start to its end.
    package func reprieve(by rule: SessionRule, counter known: UInt64, during run: ClosedRange<Timestamp>)
        -> LoginReprieve?
    {
        func isAfter(_ time: Timestamp, age: UInt64?, seen: Timestamp) -> Bool {
            age.map { $0 < time.milliseconds(until: seen) } ?? false
        }
        func counts(_ session: Session) -> Bool {
            guard rule.noticed == .zero || rule.restarted.contains(session.address) else {
                return isAfter(rule.since, age: session.begunAgo, seen: run.lowerBound)
                    || known != 0 && session.id > known
            }
            let ended = rule.noticed == .zero ? rule.since : rule.ended
            return isAfter(ended, age: session.begunAgo, seen: run.lowerBound)
                || isAfter(
                    ended.adding(milliseconds: Self.resetMilliseconds), age: session.activeAgo, seen: run.lowerBound)
        }
        var reprieve = LoginReprieve()
        if let session = sessions.first(where: counts) {
            reprieve.sessionFrom = session.address
            return reprieve
        }
        guard rule.noticed != .zero else {
            reprieve.again = rule.since.adding(milliseconds: Self.watchAfterEndMilliseconds)
            return sessions.isEmpty || reprieve.again <= run.lowerBound ? nil : reprieve
        }
        // A program that has connected with the old login since its notice may never stop doing so.
        let isSuspect = sessions.contains {
            isAfter(rule.noticed, age: $0.begunAgo ?? $0.activeAgo, seen: run.upperBound)
        }
        guard isSuspect else { return nil }
        reprieve.again = rule.since.adding(milliseconds: Self.watchAfterNoticeMilliseconds)
        reprieve.sessionCounter = known
        guard counter != 0, known == 0 else { return reprieve.again <= run.lowerBound ? nil : reprieve }
        // Only a counter that is read from now on tells later sessions from these.
        let isTime = rule.since <= run.lowerBound
        reprieve.sessionCounter = isTime ? counter : 0
        reprieve.again = isTime ? run.upperBound.adding(milliseconds: Self.watchAfterNoticeMilliseconds) : rule.since
        return reprieve
    }
}
