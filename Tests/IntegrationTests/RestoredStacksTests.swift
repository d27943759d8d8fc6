import Foundation
import TestSupport
import TestTraits
import Testing

/// The README's stack, with a real database, through the loss of its manager and back to Compose.
@Suite(.ownProcess, .enabled(if: isRoot, "hosts need root")) struct RestoredStacksTests {
    @Test func `a database's lost password is reset, and an exported stack runs under Compose`() throws {
        try expectHostScenarios("lost-password", "way-out")
    }
}
