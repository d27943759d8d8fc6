import Bytes
import Containers
import Model
import TestSupport
import Testing
import Wire

struct VolumeLedgerTests {
    private static func time(day: Int) -> Timestamp {
        Timestamp(seconds: 1).adding(milliseconds: UInt64(day) * 86_400_000)
    }

    private func row(_ name: String, image: String = "a", parent: String = "", day: Int = 0) -> KeptVolume {
        KeptVolume {
            ($0.name, $0.task, $0.target, $0.image, $0.parent) = (name, "db.1", "/x/data", image, parent)
            $0.since = Self.time(day: day)
        }
    }

    @Test func `a volume below a place outlives a new image, and any other does not`() {
        let (below, alone) = (VolumeLedger([row("v", parent: "data")]), VolumeLedger([row("v")]))
        #expect(below.inheritance(for: row("", image: "b", parent: "data"), handsOnAll: false)?.name == "v")
        #expect(below.inheritance(for: row("", parent: "other"), handsOnAll: true) == nil)
        #expect(alone.inheritance(for: row(""), handsOnAll: true)?.name == "v")
        #expect(alone.inheritance(for: row(""), handsOnAll: false) == nil)
        #expect(alone.inheritance(for: row("", image: "b"), handsOnAll: true) == nil)
    }

    @Test func `the nearest mount above a volume decides whether it lies in a place`() {
        let mounts = [("data", "/x/", MountType.volume), ("", "/x/cache", .tmpfs)].map { source, target, type in
            Mount { ($0.source, $0.target, $0.type) = (source, target, type) }
        }
        #expect(["/x/data", "/x/cache/a", "/xy"].map(mounts.place(above:)) == ["data", nil, nil])
    }

    @Test(arguments: Effort.seeds(UInt64(1)...20))
    func `the latest volume and the one used longest always stay, and the last two for a week`(seed: UInt64) {
        var random = SplitMix(seed: seed)
        var (ledger, day) = (VolumeLedger(), 0)
        var lives: [(name: String, days: Int, end: Int)] = []
        for number in 0..<12 {
            let (name, days) = ("v\(number)", Int(random.next() % 6) * 20 + number)
            ledger.noteUse(row(name, day: day))
            day += number % 3 == 0 ? days : 1
            lives.append((name, number % 3 == 0 ? days : 1, day))
            ledger.noteEnd(of: [name], at: Self.time(day: day))
            for surplus in ledger.surplus(empty: [], at: Self.time(day: day)) { ledger.forget(surplus) }
            let earlier = lives.dropLast()
            let longest = earlier.first { $0.days == earlier.map(\.days).max() }
            let wanted =
                [name] + [longest?.name].compactMap(\.self) + earlier.suffix(2).filter { day < $0.end + 7 }.map(\.name)
            #expect(Set(ledger.rows.map(\.name)) == Set(wanted))
        }
    }

    @Test func `an empty volume goes soon, and one that is in use never`() {
        var ledger = VolumeLedger([row("old"), row("new")])
        ledger.noteEnd(of: ["old"], at: Self.time(day: 1))
        #expect(ledger.surplus(empty: ["old", "new"], at: Self.time(day: 1)) == [])
        #expect(ledger.surplus(empty: ["old", "new"], at: Self.time(day: 2)) == ["old"])
    }
}
