import Bytes
import Containers
import Meanings
import Model
import TestSupport
import Testing
import Wire

struct VolumeLedgerTests {
    private static func time(day: Int) -> Timestamp {
        Timestamp(seconds: 1).adding(milliseconds: UInt64(day) * 86_400_000)
    }

    private static let noFiles = FileDigest()
    private static let pages = FileDigest { $0.shape = 1 }
    private static let otherPages = FileDigest { $0.shape = 3 }

    private func row(
        _ name: String, image: String = "a", parent: String = "", day: Int = 0, kind: VolumeKind = .disposable
    ) -> KeptVolume {
        var row = KeptVolume()
        row.name = name
        row.task = "db.1"
        row.target = "/x/data"
        row.image = image
        row.parent = parent
        row.since = Self.time(day: day)
        row.kind = kind
        row.isWritten = true
        row.disk = 5
        return row
    }

    private func kept(_ name: String, image: String, files: FileDigest?, isWritten: Bool = true) -> KeptVolume {
        var kept = row(name, image: image, kind: .kept)
        kept.imageFiles = files
        kept.isWritten = isWritten
        return kept
    }

    private func choice(image: String, files: FileDigest?, among rows: [KeptVolume]) -> String? {
        let fresh = kept("", image: image, files: files)
        return VolumeLedger.choice(for: fresh, among: VolumeLedger(rows).candidates(for: fresh, isAfresh: false))?.name
    }

    @Test func `a disposable volume below a place outlives a new image, and any other does not`() {
        let below = VolumeLedger([row("v", parent: "data")])
        let alone = VolumeLedger([row("v")])
        #expect(below.disposableVolume(for: row("", image: "b", parent: "data"), handsOnAll: false)?.name == "v")
        #expect(below.disposableVolume(for: row("", parent: "other"), handsOnAll: true) == nil)
        #expect(alone.disposableVolume(for: row(""), handsOnAll: true)?.name == "v")
        #expect(alone.disposableVolume(for: row(""), handsOnAll: false) == nil)
        #expect(alone.disposableVolume(for: row("", image: "b"), handsOnAll: true) == nil)
    }

    @Test(arguments: [true, false])
    func `a kept volume goes to any image without files there`(isWritten: Bool) {
        let volume = kept("v", image: "a", files: Self.noFiles, isWritten: isWritten)
        #expect(choice(image: "b", files: Self.noFiles, among: [volume]) == "v")
    }

    @Test func `a kept volume hides an image's files only if they are the same, and something was written`() {
        let written = kept("v", image: "a", files: Self.pages)
        #expect(choice(image: "b", files: Self.pages, among: [written]) == "v")
        #expect(choice(image: "b", files: Self.otherPages, among: [written]) == nil)
        let unwritten = kept("v", image: "a", files: Self.pages, isWritten: false)
        #expect(choice(image: "a", files: Self.pages, among: [unwritten]) == nil)
    }

    @Test func `a volume is handed on if the image's files can't be read`() {
        #expect(choice(image: "b", files: nil, among: [kept("v", image: "a", files: Self.pages)]) == "v")
    }

    @Test(arguments: [noFiles, pages])
    func `a rollback gets its image's volume back`(files: FileDigest) {
        let rows = [kept("old", image: "a", files: files), kept("new", image: "b", files: Self.otherPages)]
        #expect(choice(image: "a", files: files, among: rows) == "old")
        #expect(choice(image: "c", files: Self.noFiles, among: rows) == "new")
    }

    @Test func `of the volumes that an earlier release has left, the latest stays in use after a rollback`() {
        let rows = [kept("left", image: "a", files: Self.noFiles), kept("used", image: "b", files: Self.noFiles)]
        #expect(choice(image: "a", files: Self.noFiles, among: rows) == "used")
    }

    @Test func `a new service gets only the volume below its place, unless that place was deleted`() {
        let ledger = VolumeLedger([row("inner", parent: "data", kind: .kept), row("alone", kind: .kept)])
        var fresh = row("", kind: .kept)
        fresh.serviceID = ServiceID(high: 2, low: 2)
        #expect(ledger.candidates(for: fresh, isAfresh: false).isEmpty)
        fresh.parent = "data"
        #expect(ledger.candidates(for: fresh, isAfresh: false).map(\.name) == ["inner"])
        #expect(ledger.candidates(for: fresh, isAfresh: true).isEmpty)
    }

    @Test func `a volume is forgotten only if it is missing from the disk that had it`() {
        var ledger = VolumeLedger([row("v")])
        ledger.noteList([], disk: 6, of: ["v"])
        #expect(ledger.present.isEmpty)
        ledger.noteList(["v"], disk: 5, of: ["v"])
        #expect(ledger.present.map(\.name) == ["v"])
        ledger.noteList([], disk: 5, of: ["v"])
        #expect(ledger.rows.isEmpty)
    }

    @Test func `a mark makes a volume disposable, and more replicas do not`() {
        var ledger = VolumeLedger([row("v", kind: .kept)])
        ledger.noteRules(VolumeRules(), of: .none, task: "db.1", hasPeers: true)
        #expect(ledger["v"]?.isKept == true)
        ledger.noteRules(VolumeRules { $0.disposable = ["/x"] }, of: .none, task: "db.1", hasPeers: false)
        #expect(ledger["v"]?.isKept == false)
        ledger.noteRules(VolumeRules(), of: .none, task: "db.1", hasPeers: false)
        #expect(ledger["v"]?.isKept == true)
    }

    @Test(arguments: [VolumeKind.kept, .unspecified])
    func `no written kept volume is removed, however many and however old they are`(kind: VolumeKind) {
        let rows = (0..<9).map { number in
            var volume = row("v\(number)", kind: kind)
            volume.until = Self.time(day: number + 1)
            return volume
        }
        #expect(VolumeLedger(rows).surplus(at: Self.time(day: 1000)) == [])
    }

    @Test(arguments: [
        ("/tmp", true), ("/var/cache/nginx", true), ("/var/logs", false), ("/data", false), ("/spool/out", true),
    ])
    func `paths of the system and marked ones are disposable`(path: String, isDisposable: Bool) {
        #expect(VolumeRules { $0.disposable = ["/spool/"] }.disposes(of: path) == isDisposable)
    }

    @Test func `the nearest mount above a volume decides whether it lies in a place`() {
        let mounts = [("data", "/x/", MountType.volume), ("", "/x/cache", .tmpfs)].map { source, target, type in
            Mount { ($0.source, $0.target, $0.type) = (source, target, type) }
        }
        #expect(["/x/data", "/x/cache/a", "/xy"].map(mounts.place(above:)) == ["data", nil, nil])
    }

    @Test(arguments: Effort.seeds(UInt64(1)...20))
    func `the latest disposable volume and the one used longest always stay, and the last two for a week`(seed: UInt64)
    {
        var random = SplitMix(seed: seed)
        var (ledger, day) = (VolumeLedger(), 0)
        var lives: [(name: String, days: Int, end: Int)] = []
        for number in 0..<12 {
            let (name, days) = ("v\(number)", Int(random.next() % 6) * 20 + number)
            ledger.noteUse(row(name, day: day))
            day += number % 3 == 0 ? days : 1
            lives.append((name, number % 3 == 0 ? days : 1, day))
            ledger.change(name) { $0.until = Self.time(day: day) }
            for surplus in ledger.surplus(at: Self.time(day: day)) { ledger.forget(surplus) }
            let earlier = lives.dropLast()
            let longest = earlier.first { $0.days == earlier.map(\.days).max() }
            let wanted =
                [name] + [longest?.name].compactMap(\.self) + earlier.suffix(2).filter { day < $0.end + 7 }.map(\.name)
            #expect(Set(ledger.rows.map(\.name)) == Set(wanted))
        }
    }

    @Test func `an unwritten volume goes soon, and one that is in use never`() {
        var ledger = VolumeLedger(["old", "new"].map { kept($0, image: "a", files: Self.pages, isWritten: false) })
        ledger.change("old") { $0.until = Self.time(day: 1) }
        #expect(ledger.surplus(at: Self.time(day: 1)) == [])
        #expect(ledger.surplus(at: Self.time(day: 2)) == ["old"])
    }
}
