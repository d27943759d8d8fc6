import Foundation
import TestSupport
import TestTraits
import Testing

/// The default lock, on hosts that lose their power.
@Suite(.ownProcess, .enabled(if: isRoot, "hosts need root")) struct DefaultLockTests {
    @Test func `a copied disk stays shut, hosts open each other, and the last opener's end unlocks`() throws {
        try expectHostScenarios("holders")
    }

    @Test func `one host returns by its TPM, and seals its key anew once that is cleared`() throws {
        try expectHostScenarios("own-tpm")
    }
}
