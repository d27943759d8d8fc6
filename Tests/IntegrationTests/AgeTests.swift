import Foundation
import TestSupport
import TestTraits
import Testing

/// A quick look at what `Tools/bench age` measures at length.
@Suite(.ownProcess, .enabled(if: isRoot, "daemons need root"))
struct AgeTests {
    @Test func `a daemon's stack does not grow with the lines that it logs`() throws {
        let cluster = try TestCluster("age")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        let pid = try #require(cluster.daemons["m1"]).pid
        // Each SIGHUP is answered with a line. `VmStk` is the deepest that the stack has ever been.
        func stackKiB(afterLines count: Int) throws -> Int {
            let end = ContinuousClock.now + scaled(.seconds(120))
            while cluster.log("m1").utf8.count(where: { $0 == UInt8(ascii: "\n") }) < count {
                try #require(cluster.isAlive("m1") && .now < end, "\(cluster.log("m1").suffix(500))")
                for _ in 0..<200 {
                    cluster.signal("m1", SIGHUP)
                    usleep(200)
                }
            }
            let status = try String(contentsOfFile: "/proc/\(pid)/status", encoding: .utf8)
            return try #require(status.firstMatch(of: /VmStk:\s*(\d+)/).flatMap { Int($0.1) })
        }
        let young = try stackKiB(afterLines: 100)
        #expect(try stackKiB(afterLines: 4000) <= young + 16)
    }
}
