import Masking
import Meanings
import Model
import Wire

/// The versions that one task's files show and should show, and how far each has come: its lines of the ledger.
///
///     offered:  delivered ──▶ verified ──┐      shown:  swapped ──▶ notified
///                   └──────▶ failed      └───────────────▲   └────▶ failed
package struct TaskLedger: Sendable {
    /// In the order of the spec.
    let references: [SourceReference]
    /// Each of them once.
    let sources: [Source]
    /// As the dispatcher last said.
    var wanted: [Source: SourceVersion] = [:] { didSet { inheritReactions() } }
    /// The references that templates name, with those templates' reactions.
    private var inherited: [Source: [SourceReference]] = [:]
    private(set) var showing: [Source: SourceVersion] = [:]
    private let task: TaskID
    private let bySource: [Source: [SourceReference]]
    private var shownLines: [Source: HeldVersion] = [:]
    /// The lines of wanted versions that the files do not show.
    private var offeredLines: [Source: HeldVersion] = [:]
    /// The offered versions that a verification has refused.
    private var refused: Set<Source> = []
    private var owed: Set<Source> = []
    private var changed: Set<Source> = []
    private var opens = OpenedVersions()
    /// The secrets and configs that the program gets as variables.
    private let variables: Set<Source>
    /// Whether a program is there to verify the files; a grant's folder may have none.
    private(set) var isAttended = true
    /// The files whose verification the node could not run. They may lack the version that a rollback returns to.
    var postponed: Set<Source> = []
    /// The failure of the node that holds up the unconfirmed lines.
    var obstacle: Fault? { didSet { if obstacle != oldValue { changed.formUnion(sources) } } }

    init(of task: StoredTask) {
        self.task = task.id
        references = task.spec.files
        bySource = Dictionary(grouping: references, by: \.source)
        variables = task.spec.variableSources
        var seen: Set<Source> = []
        sources = references.map(\.source).filter { seen.insert($0).inserted }
    }

    /// The files that show versions on trial which no verification has checked: the program started with them, or this
    /// host can't verify them before the swap.
    var unverified: [Source] {
        sources.filter { source in
            guard isAttended, let want = wanted[source], want.trial, let line = shownLines[source] else { return false }
            return line.version == want.version && line.verified == .zero && line.stage != .failed
        }
    }

    func references(to source: Source) -> [SourceReference] { (bySource[source] ?? []) + (inherited[source] ?? []) }

    private mutating func inheritReactions() {
        let all = references.flatMap { references.inheriting($0.reaction, at: wanted[$0.source]?.named ?? []) }
        inherited = Dictionary(grouping: all, by: \.source)
        let pending = unnotified
        owed = []
        oweNotice(of: pending)
    }

    /// The lines of the versions that the files show, for the task's record; a command's output stays off the disk.
    package var shown: [HeldVersion] {
        sources.compactMap { shownLines[$0] }.map { line in
            var line = line
            line.commandOutput = ProgramOutput()
            opens.stamp(&line, showing: line.version)
            return line
        }
    }

    /// The files of whose change the task has yet to be notified.
    package var unnotified: [Source] { sources.filter(owed.contains) }

    /// The lines as they are reported.
    var lines: [HeldVersion] { sources.compactMap(line) }

    private func line(of source: Source) -> HeldVersion? {
        guard var line = offeredLines[source] ?? shownLines[source] else { return nil }
        line.guarded = nil
        line.shown = showing[source]?.version ?? 0
        opens.stamp(&line, showing: line.shown)
        if let obstacle, !line.confirmed, line.stage != .failed { line.fault = obstacle }
        return line
    }

    /// The lines that have changed since the last call.
    mutating func takeChangedLines() -> [HeldVersion] {
        if obstacle != nil, !lines.contains(where: { $0.obstacle != nil }) { obstacle = nil }
        defer { changed = [] }
        return changed.isEmpty ? [] : sources.filter(changed.contains).compactMap(line)
    }

    /// Takes over an earlier agent's record. That may be older than the files, so it confirms nothing.
    mutating func recall(_ lines: [HeldVersion], unnotified: [Source]) {
        for var line in lines where bySource[line.source] != nil {
            line.confirmed = false
            opens.recall(line)
            shownLines[line.source] = line
            showing[line.source] = SourceVersion(line.source, line.version)
            showing[line.source]?.accepted = line.accepted
            showing[line.source]?.guarded = line.guarded
            if line.isTemplate { showing[line.source]?.templates = [line.version] }
        }
        oweNotice(of: unnotified)
        // The sources that templates name are unknown until the first assignment.
        if lines.contains(where: \.isTemplate) { owed.formUnion(unnotified) }
    }

    mutating func forgetLines() {
        showing = [:]
        shownLines = [:]
        offeredLines = [:]
        owed = []
        changed = []
    }

    // MARK: - Opens

    /// What an open of a version's file would add to the ledger: that version, and those that its template names.
    func unopened(_ given: SourceVersion, among all: [Source: SourceVersion]) -> [SourceVersion] {
        let named =
            given.isTemplate
            ? given.named.filter { $0 < references.count }.compactMap { all[references[Int($0)].source] } : []
        return ([given] + named).filter { !hasOpened($0) }.map { SourceVersion($0.source, $0.version) }
    }

    package func hasOpened(_ version: SourceVersion) -> Bool { opens.last[version.source]?.version == version.version }

    mutating func markOpened(_ versions: [SourceVersion], at time: Timestamp) {
        for version in versions where !hasOpened(version) {
            // A file that was replaced a moment ago can still be opened, which does not undo an open of the newer one.
            if showing[version.source].map(hasOpened) == true, wanted[version.source]?.version != version.version {
                continue
            }
            opens.noteOpen(of: version, at: time)
            changed.insert(version.source)
        }
    }

    mutating func markOpensMissed(isLasting: Bool) {
        opens.noteMissedOpens(isLasting: isLasting)
        changed.formUnion(sources)
    }

    // MARK: - A grant's folder

    /// The first consumer verifies the versions on trial before they count as confirmed again (G3).
    mutating func setAttended(_ isAttended: Bool) {
        self.isAttended = isAttended
        for source in unverified {
            shownLines[source]?.confirmed = false
            changed.insert(source)
        }
    }

    /// Takes the files of another spec. Removed files count as shown until the next swap, which may be refused.
    mutating func followSpec(of task: StoredTask) {
        let old = self
        self = TaskLedger(of: task)
        isAttended = old.isAttended
        showing = old.showing
        shownLines = old.shownLines
        offeredLines = old.offeredLines.filter { bySource[$0.key] != nil }
        refused = old.refused.intersection(sources)
        postponed = old.postponed
        changed = Set(sources)
        // Consumers that were never notified of a swap lose their old credential once the grant has an on-change. The
        // versions that follow the spec drop the notices that no reaction asks for.
        owed = Set(old.unnotified + shown.filter { !$0.atStart && $0.stage == .swapped }.map(\.source))
    }

    // MARK: - Before the swap

    /// Begins a line for each wanted version that is new, or that a higher attempt asks for again.
    mutating func offerWanted(at time: Timestamp, isHeld: (SourceVersion) -> Bool) {
        for want in sources.compactMap({ wanted[$0]?.offered }) {
            let source = want.source
            let old = offeredLines[want.source]
            if let old, old.edition == want.edition, old.attempt >= want.attempt { continue }
            refused.remove(source)
            offeredLines[source] = nil
            if old != nil { changed.insert(source) }
            guard want.edition != showing[source]?.edition else { continue }
            var line = HeldVersion {
                $0.taskID = task
                $0.source = source
                $0.version = want.version
                $0.accepted = want.accepted
                $0.attempt = want.attempt
            }
            if isHeld(want) {
                line.stage = .delivered
                line.delivered = time
            } else {
                line.stage = .failed
                line.fault = "the value could not be opened"
            }
            offeredLines[source] = line
            changed.insert(source)
        }
    }

    /// The versions of the next generation: the wanted ones, unless they were refused. `nil`: some are not known yet.
    var nextVersions: [SourceVersion]? {
        let next = sources.compactMap { refused.contains($0) ? showing[$0] : wanted[$0] }
        return next.count == sources.count ? next : nil
    }

    /// Those of `versions` that differ from what the files show.
    func unshown(among versions: [SourceVersion]) -> [SourceVersion] {
        versions.filter { showing[$0.source]?.edition != $0.edition }
    }

    /// The versions that the task has yet to verify before it is replaced; none while it refuses one of them.
    var unverifiedNext: [SourceVersion] {
        let next = sources.compactMap { wanted[$0] }.filter { $0.next != 0 }.map(\.offered)
        guard !next.contains(where: { offeredLines[$0.source]?.stage == .failed }) else { return [] }
        return next.filter { offeredLines[$0.source]?.stage == .delivered }
    }

    /// Edits the offered lines of `versions`, unless others have been offered since.
    mutating func editOffered(_ versions: [SourceVersion], _ edit: (inout HeldVersion) -> Void) {
        for version in versions {
            guard var line = offeredLines[version.source], line.edition == version.edition else { continue }
            edit(&line)
            offeredLines[version.source] = line
            changed.insert(version.source)
        }
    }

    mutating func markVerified(_ versions: [SourceVersion], _ result: CommandResult, at time: Timestamp) {
        editOffered(versions) {
            $0.stage = .verified
            $0.verified = Self.stamp(time)
            $0.commandOutput = result.output.shown
        }
    }

    /// Zero would mean that the verification is still to be done.
    private static func stamp(_ time: Timestamp) -> Timestamp { max(time, Timestamp(rawValue: 1)) }

    /// Keeps the task on what it shows, for `versions`, until other versions or a higher attempt are wanted.
    ///
    /// - Parameter culprits: the files whose verification failed.
    mutating func refuse(_ versions: [SourceVersion], _ result: CommandResult, for culprits: [Source]) {
        let subject = versions.count > 1 ? subject(culprits) : ""
        let fault = (result.failure ?? Fault()).prefixed("verify\(subject) failed: ", as: .verifyFailed)
        refuse(versions, because: fault, output: result.output)
    }

    mutating func refuse(_ versions: [SourceVersion], because fault: Fault, output: MaskedOutput = MaskedOutput()) {
        editOffered(versions) {
            $0.stage = .failed
            $0.commandOutput = output.shown
            $0.fault = fault
        }
        refused.formUnion(versions.map(\.source))
    }

    /// One command may check several files, and its output tells which of them is wrong.
    private func subject(_ culprits: [Source]) -> String {
        let names = culprits.prefix(3).compactMap { references(to: $0).first?.name }
        return " of " + names.joined(separator: ", ") + (culprits.count > 3 ? ", …" : "")
    }

    // MARK: - From the swap on

    /// Notes that the task must be notified of these files, if it asks for that.
    mutating func oweNotice(of sources: [Source]) {
        owed.formUnion(sources.filter { references(to: $0).contains { $0.reaction?.notifies == true } })
    }

    /// Notes that the files show `versions`. A higher attempt repeats what has failed since.
    /// - Parameter isWatched: whether the node learns of opens of the files.
    mutating func markShown(_ versions: [SourceVersion], atStart: Bool, isWatched: Bool = false, at time: Timestamp) {
        postponed = []
        for removed in Set(showing.keys).subtracting(versions.map(\.source)) {
            showing[removed] = nil
            shownLines[removed] = nil
        }
        for version in versions {
            let source = version.source
            let old = shownLines[version.source]
            showing[source] = version
            guard !refused.contains(source) else { continue }
            var line = old ?? HeldVersion()
            if line.fault?.reason == .filesKept {
                line.stage = .swapped
                line.fault = nil
            }
            if line.edition != version.edition {
                line = HeldVersion {
                    $0.taskID = task
                    $0.source = source
                    $0.version = version.version
                }
                if offeredLines[source]?.edition == version.edition {
                    line = offeredLines.removeValue(forKey: source) ?? line
                }
                line.stage = .swapped
                line.fault = nil
                line.swapped = time
                line.atStart = atStart
                if isWatched, old?.version != version.version {
                    opens.noteShown(version, after: atStart ? nil : old?.version ?? 0)
                }
                if atStart, variables.contains(source) { opens.noteOpen(of: version, at: time) }
            } else if line.stage == .failed, line.attempt < version.attempt {
                if line.atStart || line.verified == .zero {
                    line.stage = .swapped
                    line.fault = nil
                }
                if !line.atStart { oweNotice(of: [source]) }
            }
            if owed.contains(source) {
                line.stage = .swapped
                line.fault = nil
                line.confirmed = false
                line.atStart = false
            }
            if version.trial, line.verified == .zero { line.confirmed = false }
            line.isTemplate = version.isTemplate
            line.accepted = version.accepted
            line.guarded = version.guarded
            line.attempt = max(line.attempt, version.attempt)
            shownLines[source] = line
            if line != old { changed.insert(source) }
        }
    }

    /// - Parameter isLast: whether no other notice of the same file follows.
    mutating func markNotified(_ source: Source, _ result: CommandResult, isLast: Bool, at time: Timestamp) {
        guard var line = shownLines[source], line.stage != .failed else { return }
        line.commandOutput = result.output.shown
        if let failure = result.failure {
            line.stage = .failed
            line.fault = failure.prefixed("on-change failed: ", as: .onChangeFailed)
        } else if isLast {
            line.stage = .notified
            line.notified = time
        }
        if isLast || result.failure != nil { owed.remove(source) }
        shownLines[source] = line
        changed.insert(source)
    }

    /// - Parameter isLast: whether no other verification of the same file follows.
    mutating func markVerifiedInPlace(_ source: Source, _ result: CommandResult, isLast: Bool, at time: Timestamp) {
        guard var line = shownLines[source], line.stage != .failed else { return }
        line.commandOutput = result.output.shown
        if isLast { line.verified = Self.stamp(time) }
        shownLines[source] = line
        changed.insert(source)
    }

    /// Fails shown versions that a verification has refused, and the members of their sets that await a notice.
    ///
    /// - Returns: the files that have failed.
    mutating func refuseShown(_ culprits: [Source], _ result: CommandResult) -> [Source] {
        let attempts = Set(culprits.compactMap { shownLines[$0]?.attempt })
        let failed = culprits + unnotified.filter { shownLines[$0].map { attempts.contains($0.attempt) } == true }
        for source in failed {
            owed.remove(source)
            guard var line = shownLines[source], line.stage != .failed else { continue }
            let subject = culprits.contains(source) ? "" : subject(culprits)
            line.stage = .failed
            line.commandOutput = result.output.shown
            line.confirmed = false
            let words = "verify\(subject) failed after the \(line.atStart ? "start" : "swap"): "
            line.fault = (result.failure ?? Fault()).prefixed(words, as: .verifyFailed)
            shownLines[source] = line
            changed.insert(source)
        }
        return failed
    }

    /// Notes that the files can't be written again, until a later generation is shown.
    mutating func failShown(_ reason: String) {
        for (source, var line) in shownLines {
            line.stage = .failed
            line.confirmed = false
            line.fault = Fault(.filesKept, text: "the files stay as they are: \(reason)")
            line.attempt = max(line.attempt, wanted[source]?.attempt ?? .zero)
            shownLines[source] = line
            changed.insert(source)
        }
    }

    /// Whether a line waits for `confirmShown`.
    var hasUnconfirmed: Bool { shownLines.values.contains { !$0.confirmed && $0.stage != .failed } }

    mutating func confirmShown() {
        let open = owed.union(unverified)
        for (source, line) in shownLines where !line.confirmed && line.stage != .failed && !open.contains(source) {
            shownLines[source]?.confirmed = true
            changed.insert(source)
        }
    }
}
