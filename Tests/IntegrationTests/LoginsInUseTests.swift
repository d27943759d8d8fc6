import Foundation
import TestSupport
import TestTraits
import Testing

/// Real applications and pools at real databases. `Tools/soak lockouts` runs the longer cases of `Tests/Logins`.
@Suite(.ownProcess, .enabled(if: RealEngine.canRun, "Docker is needed"))
struct LoginsInUseTests {
    @Test func `a login that a file or a session still has stays valid, and every other one ends`() throws {
        let finished = try run(
            Repository.root.appending(path: "Tests/Logins/run").path, ["short"],
            environment: ["CONCLAVE_BIN": productsFolder.path])
        #expect(finished.code == 0, "\(finished.all)")
    }
}
