import Bytes
import Model
import TestSupport
import Testing
import Wire

@testable import Store
@testable import StoreSupport

extension StoreFixture {
    fileprivate init(_ change: (inout Bootstrap) -> Void) {
        self.init(clustered: false)
        var founder = Bootstrap.founder
        change(&founder)
        run(.bootstrap(founder))
    }

    /// The ordinals of services that are created and removed one after the other.
    fileprivate mutating func passingOrdinals(_ count: Int) throws -> [UInt32] {
        try (0..<count).map { _ in
            _ = service(spec("passing"))
            defer { _ = removeService("passing") }
            return try store.findService("passing").userOrdinal
        }
    }
}

@Suite struct UserOrdinalTests {
    @Test func `a removed service's ordinal comes again only after all others, also after a snapshot`() throws {
        var fixture = StoreFixture()
        _ = fixture.service(fixture.spec("stays"))
        var ordinals = try fixture.passingOrdinals(2)
        var loader = StoreLoader()
        for piece in pieces(fixture.store) { try loader.loadPortion(piece.bytes) }
        fixture.store = try loader.finishLoading()
        ordinals += try fixture.passingOrdinals(1)
        fixture.store.nextOrdinal = StoreLimits.userOrdinals - 1
        ordinals += try fixture.passingOrdinals(2)
        #expect(ordinals == [1, 2, 3, 65_535, 1])
    }

    @Test func `an earlier level gives the lowest ordinal, and an upgrade leaves those behind`() throws {
        var fixture = StoreFixture { $0.cluster?.level = 7 }
        let before = try fixture.passingOrdinals(2)
        fixture.run(.raiseLevel(RaiseLevel { $0.level = 8 }))
        let after = try fixture.passingOrdinals(2)
        #expect(before == [0, 0] && after == [6, 7])
    }

    @Test func `two services never share an ID of a node whose range has room for both`() throws {
        var fixture = StoreFixture { $0.node?.description = NodeDescription { $0.userIDs = 3 } }
        _ = fixture.service(fixture.spec("stays"))
        let ordinals = try fixture.passingOrdinals(5)
        #expect(ordinals == [1, 2, 4, 5, 7])
    }
}
