import Meanings
import Model

/// Decides whether an open of a task's file counts: it does for the task's own processes and its on-change command.
///
/// A short-lived process, such as a script's `cat`, may be gone before the node can look at it. It then counts if
/// nothing else was at work in the task. If a health check was running, the open counts later, once a whole check has
/// run without opening that file.
package struct OpenJudge: Sendable {
    /// A program that the node runs in a task.
    package enum Visit: Hashable, Sendable { case check, onChange, other }

    package enum Verdict: Equatable, Sendable {
        case counts, ignored
        /// It counts unless somebody is in the container through its engine.
        case countsWithoutStrangers
    }

    private var visits: [Visit: Int] = [:]
    /// The opens that a health check may have made, and those made during the present one.
    private var doubtful: [SourceVersion] = []
    private var duringCheck: Set<Source> = []

    package init() {}

    package mutating func judgeOpen(of versions: [SourceVersion], by opener: Opener) -> Verdict {
        if opener == .own { return .counts }
        if visits[.check] != nil { duringCheck.formUnion(versions.map(\.source)) }
        guard visits[.other] == nil, opener == .gone || visits[.onChange] != nil else { return .ignored }
        guard visits[.check] != nil else { return visits[.onChange] == nil ? .countsWithoutStrangers : .counts }
        for version in versions { doubtful[version.source] = version }
        return .ignored
    }

    package mutating func beginVisit(_ visit: Visit) { visits[visit, default: 0] += 1 }

    /// - Parameter hasPassed: whether the program ran to a good end, and so has opened all that it would.
    /// - Returns: the earlier opens that count after all.
    package mutating func endVisit(_ visit: Visit, hasPassed: Bool) -> [SourceVersion] {
        visits[visit] = visits[visit].flatMap { $0 > 1 ? $0 - 1 : nil }
        guard visit == .check, visits[.check] == nil else { return [] }
        let opened = exchange(&duringCheck, with: [])
        guard hasPassed else { return [] }
        let cleared = doubtful.filter { !opened.contains($0.source) }
        doubtful.removeAll { !opened.contains($0.source) }
        return cleared
    }
}
