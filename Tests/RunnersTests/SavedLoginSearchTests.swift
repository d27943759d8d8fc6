import Bytes
import Glibc
import Linux
import Masking
import Meanings
import Model
import Platform
import TestSupport
import Testing
import Wire

@testable import Supervision

struct SavedLoginSearchTests {
    private static let password = "Ab3dEf6hIj9lMn2pQr5tUv8xYz1bCd4f"
    private let scratch = Scratch()

    /// Searches the folder `volume`, which the task sees as `/data`, on a thread that ends with the search.
    private func search(
        rereading paths: [String] = [], budget: Duration = .seconds(60), mayBeUnmounted: Bool = false,
        source: String = "volume", as reader: SavedLoginSearch.Reader? = nil
    ) -> LoginFindings? {
        let mark = LoginMark(of: SecretBox(SecretBytes(copying: Bytes(utf8: Self.password))))?.bytes ?? Bytes()
        let look = LoginLook(
            for: [SoughtLogin { ($0.version, $0.mark) = (1, mark) }], rereading: paths, budget: budget)
        let host = TestHost(cgroups: NoCgroups())
        var result: LoginFindings??
        SavedLoginSearch(
            look, in: [.init(source: "\(scratch.path)/\(source)", target: "/data", mayBeUnmounted: mayBeUnmounted)],
            as: reader
        ).run(on: host) {
            result = $0
        }
        let isDone = host.linux.loop.run(until: { result != nil }, limit: scaled(Duration.seconds(90)))
        #expect(isDone)
        return result ?? nil
    }

    private func save(_ name: String, mode: mode_t = 0o644) {
        scratch.write(name, "PASSWD = \(Self.password)\n", mode: mode)
    }

    @Test func `a saved login is found below a mount, and in a mounted file`() {
        for name in ["volume", "volume/gitea", "volume/gitea/conf"] { _ = scratch.folder(name) }
        save("volume/gitea/conf/app.ini")
        scratch.write("volume/other", "PASSWD = x")
        #expect(search()?.found.map(\.path) == ["/data/gitea/conf/app.ini"])
        #expect(search(source: "volume/gitea/conf/app.ini")?.found.map(\.path) == ["/data"])
        #expect(search(source: "missing") == nil)
    }

    @Test func `no link is followed, and no pipe or large file is read`() {
        let volume = scratch.folder("volume")
        _ = scratch.folder("outside")
        save("outside/file")
        unsafe symlink("../outside", volume + "/folder")
        unsafe symlink("../outside/file", volume + "/file")
        unsafe mkfifo(volume + "/pipe", 0o600)
        scratch.write("volume/large", Self.password + String(repeating: " ", count: SavedLoginSearch.largestFileBytes))
        let paths = ["/data/file", "/data/folder/file", "/data/pipe", "/data/../outside/file"]
        let findings = search(rereading: paths)
        #expect(findings?.found == [] && findings?.reread == paths)
    }

    @Test func `a remembered file is read without a search, and is known to be gone only if it is`() {
        _ = scratch.folder("volume")
        #expect(search(rereading: ["/data/a"], budget: .zero, mayBeUnmounted: true) == nil)
        save("volume/a")
        save("volume/b")
        let findings = search(rereading: ["/data/a", "/data/gone"], budget: .zero)
        #expect(findings?.found.map(\.path) == ["/data/a"] && findings?.reread == ["/data/a", "/data/gone"])
    }

    @Test(.enabled(if: geteuid() == 0)) func `the search has the task's rights, and the daemon keeps its own`() {
        _ = scratch.folder("volume", mode: 0o755)
        save("volume/open")
        save("volume/closed", mode: 0o600)
        let findings = search(
            rereading: ["/data/closed"], as: SavedLoginSearch.Reader(uid: 4711, gid: 4711, groups: []))
        #expect(findings?.found.map(\.path) == ["/data/open"] && findings?.reread == [])
        #expect(text("\(scratch.path)/volume/closed") != nil)
    }

    @Test func `a crowded folder is searched to its end, and the answer stays small`() {
        _ = scratch.folder("volume")
        for number in 0..<600 { _ = scratch.folder("volume/d\(number)") }
        for number in 0..<600 { scratch.write("volume/f\(number)", "nothing") }
        for name in ["d7/a", "d599/a", "f0", "f300", "f599"] { save("volume/\(name)") }
        #expect(search()?.found.count == 5)
        for number in 0..<100 { save("volume/f\(number)") }
        #expect(search()?.found.count == LoginFindings.mostFiles)
    }

    @Test func `a process's user is read from its status`() {
        let reader = SavedLoginSearch.Reader(
            status: "Name:\tx\nUid:\t0\t33\t33\t33\nGid:\t0\t34\t34\t34\nGroups:\t4 27 \n")
        #expect(reader == SavedLoginSearch.Reader(uid: 33, gid: 34, groups: [4, 27]))
    }
}
