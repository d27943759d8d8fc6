import Audit
import Bytes
import Model
import Store
import Testing
import Wire

struct AuditCheckTests {
    /// Six records, one for each second; `forged` names the one whose actor differs.
    private func trail(forged: UInt64 = 0) -> [AuditRecord] {
        (1...UInt64(6)).reduce(into: []) { all, number in
            var record = AuditRecord {
                ($0.sequence, $0.time, $0.name) = (number, Timestamp(seconds: number), "a\"\n\u{1b}é")
            }
            (record.actor, record.id, record.previous) = (
                number == forged ? "nobody" : "uid:0@m1", SecretID(high: 1, low: number).bytes,
                all.last?.hash ?? Bytes()
            )
            all.append(record)
        }
    }

    private var lines: [String] { trail().map(\.exported) }

    private func faults(
        _ lines: some Sequence<String>, kept: ClosedRange<Int> = 1...6, since: UInt64 = 0, until: UInt64? = nil
    ) -> [String] {
        var check = AuditCheck(since: Timestamp(seconds: since), until: until.map { Timestamp(seconds: $0) })
        for line in lines { check.readLine(line) }
        for number in kept { check.compare(with: trail()[number - 1]) }
        check.conclude(AuditHead { $0.last = UInt64(kept.upperBound) })
        return check.faults.map { String($0.prefix { $0 != ";" }) }
    }

    @Test func `a whole export is intact, also when the managers have dropped its beginning`() {
        #expect(faults(lines) == [] && faults(lines, kept: 4...6) == [])
        #expect(lines.compactMap(AuditRecord.init(exported:)) == trail())
    }

    @Test func `every change of one byte is found`() {
        let bytes = Array(lines[2].utf8)
        for place in bytes.indices {
            var (changed, all) = (bytes, lines)
            changed[place] ^= 1
            all[2] = String(decoding: changed, as: UTF8.self)
            #expect(faults(all) == ["line 3 was changed: it does not match its hash"])
        }
    }

    @Test func `records that are left out, repeated or moved are found`() {
        #expect(faults([0, 1, 4, 5].map { lines[$0] }) == ["records 3 to 4 are left out before line 3"])
        #expect(faults([0, 1, 1, 2, 3, 4, 5].map { lines[$0] }) == ["line 3 repeats record 2, or is out of order"])
        #expect(faults([0, 2, 1, 3, 4, 5].map { lines[$0] }).count == 2)
        #expect(faults(lines.dropFirst()) == ["record 1 is left out at the beginning"])
        #expect(faults(lines.dropFirst(), since: 2) == [])
    }

    @Test func `an end that was cut off is found, unless the file is meant to end there`() {
        #expect(faults(lines.prefix(4)) == ["records 5 to 6 are cut off at the end, or newer than the file"])
        #expect(faults(lines.prefix(4), until: 4) == [] && faults([]).count == 1)
    }

    @Test func `a file that was rewritten with new hashes is found`() {
        let forged = trail(forged: 2).map(\.exported)
        #expect(faults(forged) == ["the file differs from the managers' trail from record 2 on"])
        #expect(
            faults(forged.prefix(3), kept: 4...6, until: 3) == [
                "the file differs from the managers' trail from record 3 on"
            ])
        #expect(
            faults(forged.prefix(2) + lines.dropFirst(2), kept: 4...6) == [
                "record 2 or line 3 was replaced: they are not chained"
            ])
    }

    @Test func `a file that the managers can't confirm does not pass`() {
        #expect(faults(lines.prefix(2), kept: 5...6, until: 2).first?.contains("no longer keep record 2") == true)
        #expect(faults(lines, kept: 1...4).first?.contains("trail ends at record 4") == true)
    }
}
