import Bytes
import Model
import Store

/// Checks an exported audit trail: first its own chain, line by line, then against the records that the managers hold.
///
/// The chain alone shows a changed or missing line. It does not show a file that was cut off, or rewritten with new
/// hashes from some line on: only the managers' copy does.
package struct AuditCheck {
    /// The first faults, one sentence each.
    package private(set) var faults: [String] = []
    package private(set) var lines = 0
    /// The sequence numbers of the file's first and last intact record.
    package private(set) var range: ClosedRange<UInt64>?

    /// Whether a line was longer than any record.
    package private(set) var isForeign = false
    /// Whether further lines could change nothing in the verdict; the input may have no end.
    package var isDecided: Bool { isForeign || faults.count == Self.maxFaults }

    private static let maxFaults = 20
    private static let maxLineBytes = 1 << 18

    /// The times of which the file claims to have every record.
    private let since: Timestamp
    private let until: Timestamp?
    private var hashes: [UInt64: Bytes] = [:]
    /// Whether the last line was not a record, which explains a gap before the next one.
    private var isAfterDamage = false
    /// The managers' records that the file lacks before its first record, and after its last.
    private var before: ClosedRange<UInt64>?
    private var after: ClosedRange<UInt64>?
    private var firstDiffering: UInt64?
    /// Whether the managers know the hash of the file's last record, which vouches for all that are chained to it.
    private var isConfirmed = false

    package init(since: Timestamp = .zero, until: Timestamp? = nil) {
        self.since = since
        self.until = until
    }

    package mutating func readLine(_ line: String) {
        lines += 1
        guard line.utf8.count <= Self.maxLineBytes else {
            isForeign = true
            return report("line \(lines) is longer than any record")
        }
        let wasDamaged = isAfterDamage
        guard let record = AuditRecord(exported: line) else {
            isAfterDamage = true
            return report("line \(lines) was changed: it does not match its hash")
        }
        isAfterDamage = false
        if let last = range?.upperBound {
            guard record.sequence > last else {
                return report("line \(lines) repeats record \(record.sequence), or is out of order")
            }
            if record.sequence > last + 1 {
                if !wasDamaged { report("\(Self.text(last + 1...record.sequence - 1)) left out before line \(lines)") }
            } else if record.previous != hashes[last] {
                report("record \(last) or line \(lines) was replaced: they are not chained")
            }
        }
        hashes[record.sequence] = record.hash
        range = (range?.lowerBound ?? record.sequence)...record.sequence
    }

    /// Takes the managers' next record, after all lines.
    package mutating func compare(with record: AuditRecord) {
        let number = record.sequence
        if let last = range?.upperBound, number == last || number == last + 1 {
            isConfirmed = hashes[last] == (number == last ? record.hash : record.previous)
            if !isConfirmed { firstDiffering = firstDiffering ?? last }
        }
        if let own = hashes[number] {
            if own != record.hash { firstDiffering = min(firstDiffering ?? number, number) }
        } else if record.time >= since, record.time <= until ?? record.time {
            if number < range?.lowerBound ?? 0 { before = (before?.lowerBound ?? number)...number }
            if number > range?.upperBound ?? 0 { after = (after?.lowerBound ?? number)...number }
        }
    }

    /// Concludes the comparison with the managers' trail.
    package mutating func conclude(_ head: AuditHead) {
        if let before { report("\(Self.text(before)) left out at the beginning; if that is meant, give --since") }
        if let firstDiffering { report("the file differs from the managers' trail from record \(firstDiffering) on") }
        if let after {
            report("\(Self.text(after)) cut off at the end, or newer than the file; if that is meant, give --until")
        }
        guard let last = range?.upperBound, !isConfirmed, firstDiffering == nil else { return }
        report(
            last > head.last
                ? "the file goes on to record \(last), but the managers' trail ends at record \(head.last)"
                : "the managers no longer keep record \(last), so they can't confirm it; append the later exports to the file"
        )
    }

    private mutating func report(_ fault: String) { if faults.count < Self.maxFaults { faults.append(fault) } }

    private static func text(_ range: ClosedRange<UInt64>) -> String {
        range.lowerBound == range.upperBound
            ? "record \(range.lowerBound) is" : "records \(range.lowerBound) to \(range.upperBound) are"
    }
}
