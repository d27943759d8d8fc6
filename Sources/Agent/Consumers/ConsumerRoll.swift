import Model

/// The consumers that run on a node, and the verdict on each that ends.
///
///     seen with a process ──▶ running ──process ends──▶ ended ──its engine or systemd says how, or is silent──▶ gone
///
/// An ended consumer stays on the roll until the verdict, so that no rollout takes a crash for a folder that is unused.
package struct ConsumerRoll {
    package enum Event: Equatable {
        case seen(ConsumerState)
        /// The consumer's end has been asked for, and will be no failure.
        case stopping(ConsumerID, Timestamp)
        case processEnded(ConsumerID, pid: Int32)
        case ended(ConsumerID, crash: String?, Timestamp)
        case wake
    }

    package enum Effect: Equatable {
        case joined(ConsumerState)
        case left(ConsumerState)
        /// Comes before `left`.
        case failed(ConsumerState, reason: String)
    }

    private struct Entry {
        var seen: ConsumerState
        let since: Moment
        /// Until then an end has been asked for. A program may outlive the signal, as a JVM does SIGQUIT.
        var stopEnd = Moment.zero
        /// Set once the process has ended.
        var verdictDue: Moment?
        var crash: String?
        /// Until then the verdict waits for an engine that answers, but has not noticed the end.
        var patienceEnd: Moment?
    }

    private var entries: [ConsumerID: Entry] = [:]
    private var byFolder: [GrantPosition: Set<ConsumerID>] = [:]
    /// The last failure of each lineage.
    private var failures: [String: Moment] = [:]

    /// How long a busy engine may take to report an exit, and its event may come after its inspection.
    private static let verdictTime = Duration.seconds(30)
    private static let eventTime = Duration.seconds(5)
    /// Less than the agent waits for the check of a folder.
    private static let patience = Duration.seconds(90)
    /// As for tasks: a consumer that was failing before must run this long to count as sound again.
    private static let recoveryTime = Duration.seconds(5)
    /// Longer than the delay of a restart, and than a stop's grace period.
    private static let failureMemory = Duration.seconds(300)

    package init() {}

    package subscript(id: ConsumerID) -> ConsumerState? { entries[id]?.seen }
    package var usedFolders: Set<GrantPosition> { Set(byFolder.keys) }
    package var processes: Set<Int32> { Set(entries.values.map(\.seen.pid)) }
    package var nextWake: Moment? { entries.values.compactMap(\.verdictDue).min() }

    package func consumers(of folder: GrantPosition) -> [ConsumerState] {
        (byFolder[folder] ?? []).sorted().compactMap { self[$0] }
    }

    /// Whether the consumer's process has ended, and its engine did not know how yet. It must be asked again, since its
    /// event may never come.
    package func awaitsExitCode(after seen: ConsumerState) -> Bool {
        entries[seen.id]?.verdictDue != nil && (seen.pid != 0 || seen.isPassing)
    }

    package mutating func step(_ event: Event, at now: Moment) -> [Effect] {
        switch event {
        case .seen(let seen):
            if awaitsExitCode(after: seen), let end = entries[seen.id]?.patienceEnd {
                entries[seen.id]?.verdictDue = min(end, now + Self.verdictTime)
            }
            return seen.pid == 0 ? noteAbsence(seen, at: now) : notePresence(seen, at: now)
        case .stopping(let id, let time):
            if isAboutPresentProcess(id, time) { entries[id]?.stopEnd = now + Self.failureMemory }
            return []
        // The cause of the exit is unknown. It counts as a crash, since a needless rollback is the lesser harm.
        case .processEnded(.process(let pid), _): return strike(.process(pid), crash: "has ended", at: now)
        case .processEnded(let id, let pid):
            guard self[id]?.pid == pid else { return [] }
            awaitVerdict(id, until: now + Self.verdictTime)
            entries[id]?.patienceEnd = now + Self.patience
            return []
        case .ended(let id, let crash, let time):
            return isAboutPresentProcess(id, time) ? strike(id, crash: crash, at: now) : []
        case .wake:
            let due = entries.filter { $0.value.verdictDue.map { $0 <= now } == true }.keys.sorted()
            return due.flatMap { strike($0, crash: entries[$0]?.crash, at: now) }
        }
    }

    /// The inspection of a restarted container can overtake the events of its earlier process.
    private func isAboutPresentProcess(_ id: ConsumerID, _ time: Timestamp) -> Bool {
        self[id].map { $0.started <= time } ?? false
    }

    private mutating func notePresence(_ seen: ConsumerState, at now: Moment) -> [Effect] {
        var effects: [Effect] = []
        if let old = entries[seen.id] {
            if old.seen.pid == seen.pid, old.seen.folders == seen.folders {
                entries[seen.id]?.seen = seen
                guard seen.health == .unhealthy, old.seen.health != .unhealthy else { return [] }
                return judgeFailure(of: old, "is unhealthy", at: now)
            }
            let wasRestarted = seen.restarts > old.seen.restarts
            effects = strike(seen.id, crash: wasRestarted ? old.crash ?? "ended and was restarted" : nil, at: now)
        }
        guard !seen.folders.isEmpty else { return effects }
        entries[seen.id] = Entry(seen: seen, since: now)
        for folder in seen.folders.keys { byFolder[folder, default: []].insert(seen.id) }
        if seen.id != .process(seen.pid) { effects += strike(.process(seen.pid), crash: nil, at: now) }
        return effects + [.joined(seen)]
    }

    private mutating func noteAbsence(_ seen: ConsumerState, at now: Moment) -> [Effect] {
        if case .unit = seen.id { return strike(seen.id, crash: seen.crash, at: now) }
        // Only the engine's events tell whether the end was asked for.
        if let crash = seen.crash { entries[seen.id]?.crash = crash }
        awaitVerdict(seen.id, until: now + (seen.isPassing ? Self.verdictTime : Self.eventTime))
        return []
    }

    private mutating func awaitVerdict(_ id: ConsumerID, until end: Moment) {
        let due = min(end, entries[id]?.verdictDue ?? end)
        entries[id]?.verdictDue = due
    }

    private mutating func strike(_ id: ConsumerID, crash: String?, at now: Moment) -> [Effect] {
        guard let entry = entries.removeValue(forKey: id) else { return [] }
        for folder in entry.seen.folders.keys {
            byFolder[folder]?.remove(id)
            if byFolder[folder]?.isEmpty == true { byFolder[folder] = nil }
        }
        if crash == nil || now < entry.stopEnd, entry.seen.health == .sound { failures[entry.seen.lineage] = nil }
        return (crash.map { judgeFailure(of: entry, $0, at: now) } ?? []) + [.left(entry.seen)]
    }

    private mutating func judgeFailure(of entry: Entry, _ what: String, at now: Moment) -> [Effect] {
        guard now >= entry.stopEnd else { return [] }
        failures = failures.filter { now < $0.value + Self.failureMemory }
        let wasFailing = failures.updateValue(now, forKey: entry.seen.lineage) != nil
        let hasRecovered = entry.seen.health == .sound && now >= entry.since + Self.recoveryTime
        guard entry.seen.health != .unhealthy, !wasFailing || hasRecovered else { return [] }
        return [.failed(entry.seen, reason: "\(entry.seen.name) \(what)")]
    }
}
