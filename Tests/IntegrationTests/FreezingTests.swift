import Foundation
import Linux
import Node
import TestSupport
import TestTraits
import Testing

@testable import Store

/// The next release can be frozen whole. Until it is, this is the only example of a kind that is new in it.
@Suite(.ownProcess, .enabled(if: RealEngine.canRun, "needs root and Docker"))
struct FreezingTests {
    @Test func `the script for rich states stores a row of every kind with today's programs`() throws {
        let folder = TemporaryFolder("freezing")
        let script = Repository.root.appending(path: "Tools/Freezing/rich-state").path
        let ran = try run(script, [productsFolder.path, folder.path])
        try #require(ran.code == 0, "\(ran.errors)")
        try #require(try run("/bin/tar", ["-xzf", folder["rich-state.tar.gz"], "-C", folder.path]).code == 0)

        let store = try Recovery(LinuxEnvironment(), state: folder["m1/state"], unlock: nil).salvageState().store
        func hasRows<Kind: StoredKind>(_ kind: Kind.Type) -> Bool { Kind.rows(in: store).count > 0 }
        let missing = SavedKind.rowKinds.filter { !hasRows($0) }.map { $0.savedAs }
        #expect(missing == [], "a new kind needs a step in Tools/Freezing/rich-state")
    }
}
