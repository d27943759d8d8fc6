import Model
import Testing
import Text
import Wire

@testable import Containers

struct ImageLedgerTests {
    private var ledger = ImageLedger()

    private static func image(_ id: String, _ tags: [String], digests: [String] = []) -> JSON {
        [
            "Id": JSON("sha256:\(id)"), "RepoTags": .array(tags.map { JSON($0) }),
            "RepoDigests": .array(digests.map { JSON($0) }),
        ]
    }

    private mutating func pull(_ name: String, _ image: JSON, before: JSON? = nil, day: UInt64 = 0) {
        ledger.notePull(
            of: ImageName(name), before: before, after: image, digest: nil, at: Timestamp(seconds: day * 86_400))
    }

    private mutating func review(_ images: [JSON], used: [String] = [], day: UInt64 = 30) -> [ImageLedger.Candidate] {
        ledger.review(
            ledger.rows, images: .array(images), containers: .array(used.map { ["ImageID": JSON($0)] }),
            at: Timestamp(seconds: day * 86_400))
    }

    @Test mutating func `an image expires seven days after its last container, and the oldest comes first`() {
        let (one, two) = (
            Self.image("a", ["docker.io/library/app:1"]), Self.image("b", ["app:2"], digests: ["app@sha256:2"])
        )
        pull("app:1", one)
        pull("app:2", two, day: 1)
        #expect(review([one, two], used: ["a"], day: 5).map(\.image.id) == ["b"])
        let later = review([one, two], day: 8)
        #expect(later.map(\.image.id) == ["b", "a"] && later.map(\.isExpired) == [true, false])
        #expect(later.map(\.removals) == [[.removeImage("b")], [.removeImage("a")]])
    }

    @Test mutating func `an image that the engine had before, or that somebody has named, is never offered`() {
        let (had, tagged) = (Self.image("a", ["app:1"]), Self.image("b", ["r.test/app:2", "app:2"]))
        pull("app:1", had, before: had)
        pull("r.test/app:2", tagged)
        pull("app:3", Self.image("c", ["app:3"]))
        #expect(review([had, tagged, Self.image("c", ["app:3", "app:mine"])]).isEmpty && ledger.rows.isEmpty)
    }

    @Test mutating func `an image whose tag has moved is offered by its digest, and one of two tags loses one first`() {
        let old = Self.image("a", ["app:1"], digests: ["app@sha256:1"])
        pull("app:1", old)
        pull("app:1", Self.image("b", ["app:1"]), before: old, day: 1)
        let both = Self.image("b", ["app:1", "app:2"])
        pull("app:2", both, day: 1)
        let found = review([Self.image("a", ["<none>:<none>"]), both])
        #expect(found.map(\.image.names) == [["app@sha256:1"], ["app:1", "app:2"]])
        #expect(found.last?.removals == [.removeImage("app:2"), .removeImage("b")])
    }

    @Test mutating func `a pull that ends while the engine is listing stays in the ledger`() {
        pull("app:1", Self.image("a", ["app:1"]))
        #expect(ledger.review([], images: [], containers: [], at: .zero).isEmpty && ledger.rows.count == 1)
    }
}
