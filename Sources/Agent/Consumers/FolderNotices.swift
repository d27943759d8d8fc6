import Model

/// The notices that one folder's consumers got for its last change, which consumers that are found later need too.
package struct FolderNotices<Notice: Equatable> {
    private var swapped = Timestamp.zero
    /// The swap that `notices` followed.
    private var announced = Timestamp.zero
    private var notices: [Notice] = []
    private var restarted: [ConsumerID: Timestamp] = [:]
    private var casualties: [ConsumerID: ConsumerState] = [:]

    /// A consumer that fails later than this after its restart is left to its owner.
    private static var blameMilliseconds: UInt64 { 3_600_000 }

    package init() {}

    package mutating func noteSwap(at time: Timestamp) { swapped = time }

    package mutating func noteNotice(_ notice: Notice) {
        if announced != swapped { notices = [] }
        announced = swapped
        if !notices.contains(notice) { notices.append(notice) }
    }

    /// Whether the consumer's process started before a change that called for a notice.
    package func predatesNotices(_ consumer: ConsumerState) -> Bool { consumer.started < announced }

    /// Returns the notices that a newly found consumer has missed: an engine reports a start only afterwards.
    package mutating func noteArrival(of consumer: ConsumerState) -> [Notice] {
        casualties[consumer.id] = nil
        return predatesNotices(consumer) ? notices : []
    }

    /// Returns the consumers to restart: those that run, and those that did not survive the last restart. So a rollback
    /// revives the consumers that a bad value has crashed.
    package mutating func beginRestart(of running: [ConsumerState], at time: Timestamp) -> [ConsumerState] {
        for consumer in running { casualties[consumer.id] = consumer }
        restarted = casualties.mapValues { _ in time }
        return exchange(&casualties, with: [:]).values.sorted { $0.id < $1.id }
    }

    package mutating func noteFailure(of consumer: ConsumerState, at time: Timestamp) {
        guard let restart = restarted[consumer.id], time < restart.adding(milliseconds: Self.blameMilliseconds) else {
            return
        }
        casualties[consumer.id] = consumer
    }
}
