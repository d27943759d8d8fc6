import Model
import Testing
import Text
import VolumePlugin

extension VolumeDriver {
    fileprivate func call(_ verb: String, _ body: JSON) -> Effect {
        decide(path: "/VolumeDriver.\(verb)", body: Array(body.text.utf8))
    }

    /// `nil`: the call needs the disk or the daemon.
    fileprivate func answer(_ verb: String, _ body: JSON) -> PluginAnswer? {
        if case .answer(let answer) = call(verb, body) { answer } else { nil }
    }
}

struct VolumeDriverTests {
    private let known = VolumeDriver(grants: ["shop_db": "db", "torn": ""])
    private let folder = GrantPosition(grant: "db", volume: "shop_db")

    @Test func `a volume stands for the grant of its option, or of its name`() {
        #expect(known.call("Create", ["Name": "db", "Opts": .null]) == .store(volume: "db", grant: "db"))
        #expect(known.call("Create", ["Name": "a.1", "Opts": ["grant": "db"]]) == .store(volume: "a.1", grant: "db"))
        #expect(known.answer("Create", ["Name": "shop_db"])?.status == 200)
    }

    @Test func `bad names, unknown options and another grant are refused`() {
        let calls: [JSON] = [
            [:], ["Name": "../x"], ["Name": "a", "Opts": ["grant": "../x"]], ["Name": "a", "Opts": ["grant": 1]],
            ["Name": "a", "Opts": ["secrets": "db"]], ["Name": "shop_db", "Opts": ["grant": "other"]],
        ]
        for call in calls { #expect(known.answer("Create", call)?.status == 500, "\(call.text)") }
    }

    @Test func `a volume exists only once the disk has it`() {
        var driver = known
        let refused = driver.volumeStored("db", grant: "db", error: "no space left")
        #expect(refused.status == 500 && driver.answer("Get", ["Name": "db"])?.status == 500)
        _ = driver.volumeStored("db", grant: "db", error: nil)
        #expect(driver.answer("Get", ["Name": "db"])?.body["Volume"]?["Status"]?["Grant"]?.string == "db")
        #expect(driver.answer("List", [:])?.body["Volumes"]?.array?.count == 3)
    }

    @Test func `a volume with a damaged record is not denied, not mounted, and can be removed`() {
        #expect(known.answer("Get", ["Name": "torn"])?.status == 200)
        #expect(known.answer("Mount", ["Name": "torn"])?.status == 500)
        #expect(known.call("Remove", ["Name": "torn"]) == .store(volume: "torn", grant: nil))
    }

    @Test func `every mount asks the daemon, also after one that succeeded`() {
        var driver = known
        let mounted = driver.folderClaimed(folder, .success("/run/x"))
        #expect(mounted.body["Mountpoint"]?.string == "/run/x")
        #expect(driver.answer("Path", ["Name": "shop_db"]) == mounted)
        #expect(driver.call("Mount", ["Name": "shop_db", "ID": "1"]) == .claim(folder))
    }

    @Test func `a refused mount has status 500 and the mark by which the daemon finds its container`() {
        var driver = known
        let refused = driver.folderClaimed(
            folder, .failure(Failure(.unavailable, "no files", why: "no manager", try: "later")))
        let pathless = driver.folderClaimed(folder, .success(""))
        #expect(refused.status == 500 && pathless.status == 500)
        #expect(refused.body["Err"]?.string == "conclave grant db: no files; no manager; try: later")
    }

    @Test func `an unknown volume can be unmounted and removed`() {
        for verb in ["Unmount", "Remove"] { #expect(known.answer(verb, ["Name": "gone"])?.status == 200) }
    }
}
