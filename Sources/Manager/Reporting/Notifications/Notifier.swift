import DriverContract
import Meanings
import Model
import Wire

/// Decides which problems a person is told of, and when.
///
/// A person who gets a message for every brief fault soon ignores them all. So a problem is *owed* to the receiver only
/// after it has lasted a minute, and its end only after it has been absent for as long.
///
///     present ──lasts a minute──▶ owed ──delivered──▶ sent ──absent for a minute──▶ ended ──delivered──▶ forgotten
///        └──absent──▶ forgotten
///
/// A problem that comes and goes is sent at most once an hour. But the receiver's last message must not say "ended" during an
/// outage. So a critical problem that returns is sent once more, and then counts as ended only after an hour without it.
///
/// Only the monotonic clock is read, so a wrong date delays nothing. The store keeps a copy of `owed`, from which a new
/// leader continues: it may repeat a message, but omits none.
package struct Notifier {
    /// Identifies a problem from one look to the next, although its sentence may change.
    package struct Key: Hashable, Comparable, Sendable {
        let parts: [String]

        init(_ owed: OwedProblem) {
            let object = owed.object ?? ProblemObject()
            parts = [owed.code, object.kind, object.id.isEmpty ? object.name : object.id, owed.subject]
        }

        package static func < (one: Key, other: Key) -> Bool { one.parts.lexicographicallyPrecedes(other.parts) }
    }

    /// What is known about one problem that is present, or whose end has not been delivered yet.
    private struct Entry {
        var problem: Problem
        var record: OwedProblem
        var isPresent = true
        /// When it appeared or disappeared.
        var since: Moment
        var isOwed = false

        var isUnsent: Bool { !record.isSent || hasBecomeCritical }
        /// A problem that was sent as a warning is sent again when it becomes critical.
        var hasBecomeCritical: Bool { problem.severity == .critical && !record.isSentAsCritical }
        /// Whether the problem has returned before and is absent now, so that its end must last an hour to be sent.
        var awaitsQuiet: Bool { record.hasReturned && !isPresent }
        /// When its beginning or its end has lasted long enough to be sent.
        var due: Moment { since + (awaitsQuiet ? Notifier.flapPause : Notifier.patience) }
    }

    private static let patience = Duration.seconds(60)
    /// A problem that returns within this time of its last message is flapping.
    private static let flapPause = Duration.seconds(3600)
    private static let codesWithSubjects: [ProblemCode?] = [.tasksKeepFailing, .serviceKeepsEnding, .volumeLeftBehind]

    private var entries: [Key: Entry] = [:]
    /// When each problem last became owed, within the hour; a problem that is here when it returns is flapping. The
    /// subject names a failing service's spec. If the next spec fails too, that is not a flap, but a repair that has
    /// failed.
    private var lastOwed: [Key: (at: Moment, subject: String)] = [:]

    /// - Parameter inherited: an earlier leader's `owed`. Nodes need some time to report to this one, so those problems
    ///   get a minute more before they count as ended.
    package init(inherited: [OwedProblem] = [], at now: Moment) {
        for record in inherited {
            let problem = Problem {
                $0.code = record.code
                $0.object = record.object
            }
            entries[Key(record)] = Entry(
                problem: problem, record: record, isPresent: false, since: now + Self.patience, isOwed: true)
            lastOwed[Key(record)] = (now, "")
        }
    }

    /// Takes the list of the present problems, and returns those that have appeared or disappeared since the last one.
    package mutating func observe(_ problems: [Problem], at now: Moment) -> (began: [Problem], ended: [Problem]) {
        var present = Set<Key>()
        var began = [Problem]()
        var ended = [Problem]()
        lastOwed = lastOwed.filter { now - $0.value.at < Self.flapPause }
        for problem in problems {
            let record = OwedProblem(problem)
            let key = Key(record)
            guard present.insert(key).inserted else { continue }
            if entries[key]?.isPresent != true { began.append(problem) }
            var entry = entries[key] ?? Entry(problem: problem, record: record, since: now)
            if !entry.isPresent || entry.problem.accepted { entry.since = now }
            // Only a delivered message ends this problem, so it must always have one to retry.
            if problem.isAboutMessages, entries[key]?.isPresent != true {
                entry.record.isSent = false
                lastOwed[key] = nil
            }
            entry.problem = problem
            entry.isPresent = true
            let subject = Self.codesWithSubjects.contains(problem.knownCode) ? problem.fault?.subject ?? "" : ""
            if entry.isOwed { lastOwed[key]?.subject = subject }
            if lastOwed[key]?.subject != subject { lastOwed[key] = nil }
            if problem.accepted {
                entry.isOwed = false
                entry.record = record
                lastOwed[key] = nil
            } else if !entry.isOwed, now >= entry.due, mayBeSent(key, entry) {
                entry.isOwed = true
                entry.record.hasReturned = lastOwed[key] != nil
                lastOwed[key] = (now, subject)
            }
            entries[key] = entry
        }
        for (key, entry) in entries.filter({ $0.value.isPresent && !present.contains($0.key) }).sorted(by: {
            $0.key < $1.key
        }) {
            ended.append(entry.problem)
            var absent = entry
            absent.isPresent = false
            absent.since = now
            entries[key] = entry.isOwed ? absent : nil
        }
        return (began, ended)
    }

    /// A flapping problem is sent again only if it is critical.
    private func mayBeSent(_ key: Key, _ entry: Entry) -> Bool {
        lastOwed[key] == nil || entry.problem.severity == .critical
    }

    /// Whether time alone may soon make a message due.
    package var isUnsettled: Bool {
        entries.values.contains { !$0.problem.accepted && !($0.isOwed && $0.isPresent) && !$0.awaitsQuiet }
    }
    package var isEmpty: Bool { entries.isEmpty }

    /// What the store should remember.
    package var owed: [OwedProblem] {
        entries.filter(\.value.isOwed).sorted { $0.key < $1.key }.prefix(NotificationRecord.mostProblems).map(
            \.value.record)
    }

    /// The message that is due; `nil`: none is. It waits for the other problems that began or ended in the same minute.
    package func dueMessage(at now: Moment) -> Notification? {
        let all = entries.sorted { $0.key < $1.key }
        let began = all.filter { $0.value.isOwed && $0.value.isPresent && $0.value.isUnsent }
        let absent = all.filter { !$0.value.isPresent }
        let ended = absent.filter { now >= $0.value.due }
        let young = all.filter { !$0.value.isOwed && !$0.value.problem.accepted && mayBeSent($0.key, $0.value) }
        func isReady(_ due: [(key: Key, value: Entry)], before others: [(key: Key, value: Entry)]) -> Bool {
            guard let first = due.map(\.value.due).min() else { return false }
            return !others.contains { $0.value.due < first + Self.patience && now < $0.value.due }
        }
        guard isReady(began, before: young) || isReady(ended, before: absent) else { return nil }
        return Notification(
            began: began.map(\.value.problem), ended: ended.map(\.value.problem), endedKeys: ended.map(\.key),
            hasReturns: began.contains(where: \.value.record.hasReturned))
    }

    package mutating func noteDelivered(_ message: Notification) {
        for problem in message.began {
            let key = Key(OwedProblem(problem))
            guard var entry = entries[key], entry.isOwed else { continue }
            entry.record.isSent = true
            if problem.severity == .critical { entry.record.isSentAsCritical = true }
            entries[key] = entry
        }
        // A problem that has returned meanwhile is new to the receiver.
        for key in message.endedKeys {
            guard let entry = entries.removeValue(forKey: key), entry.isPresent else { continue }
            entries[key] = Entry(problem: entry.problem, record: OwedProblem(entry.problem), since: entry.since)
        }
    }

    /// Call when the receiver was replaced or removed. A new receiver is owed the present problems, but not the ends of
    /// problems that it has never heard of.
    package mutating func forgetReceiver() {
        lastOwed = lastOwed.filter { entries[$0.key]?.isOwed == true && entries[$0.key]?.isPresent == true }
        entries = entries.filter(\.value.isPresent).mapValues { entry in
            var entry = entry
            entry.record = OwedProblem(entry.problem)
            return entry
        }
    }
}

extension Problem {
    fileprivate var isAboutMessages: Bool {
        knownCode == .notificationFailed && object?.name == NotifyContract.messageSecret
    }
}

extension OwedProblem {
    /// The parts that identify a problem. A node may have one code for several ports, disks or peers, so the subject
    /// tells those apart. Packet loss is the exception: a node has one report for all its lossy paths, whose subject
    /// changes as they recover.
    fileprivate init(_ problem: Problem) {
        self.init()
        code = problem.code
        object = problem.object
        if problem.object?.kind == "node", problem.knownCode != .packetLoss { subject = problem.fault?.subject ?? "" }
    }
}
