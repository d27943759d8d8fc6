import Model
import TestTraits
import Testing

@testable import Store

/// Today's store reaches the state that each release reached from the same entries (S1). Otherwise a manager would halt, or
/// differ unnoticed, while a cluster is upgraded.
@Suite(.needs("xz")) struct RecordedLogTests {
    /// The first line of each log that today's store would record differently, in words.
    private func differences(in lines: [Replayer.Line]) throws -> [String] {
        var replayer = Replayer()
        var differences: [String] = []
        for (number, recorded) in zip(1..., lines) {
            guard let replayed = try replayer.replay(recorded) else { continue }
            var parts = Set(Set(recorded.digests).symmetricDifference(replayed.digests).map(Self.kindName))
            if replayed.stateHash != recorded.stateHash { parts.insert("the state hash") }
            guard !parts.isEmpty else { continue }
            let place = "line \(number), entry \(replayer.store.index) at level \(replayer.store.level)"
            differences.append("\(place), differs in: \(parts.sorted().joined(separator: ", "))")
            replayer.dropBranch()
        }
        return differences
    }

    private static func kindName(of digest: Substring) -> String {
        let kind = UInt32(digest.prefix { $0 != ":" }).flatMap(SavedKind.init)
        return kind.map { "\($0)" } ?? "an unknown kind"
    }

    @Test(arguments: Recording.all)
    func `a release's log gives the same state hashes and the same saved store`(recording: Recording) throws {
        let lines = try recording.lines()
        let hasDigests = lines.contains { !$0.digests.isEmpty }
        #expect(hasDigests)
        let found = try differences(in: lines)
        #expect(found == [])
    }

    @Test func `every release since 0.6.0 has recordings`() {
        let frozen = Recording.releases(with: "listing.txt").filter { $0 != "level-1" }
        let recorded = Set(frozen.drop { $0 != "0.6.0" })
        #expect(recorded.count >= 5)
        #expect(recorded.subtracting(Recording.releases(with: "logs/unit-tests.xz")) == [])
        #expect(recorded.subtracting(Recording.releases(with: "logs/cluster.xz")) == [])
        #expect(Recording.releases(with: "rich-state.tar.gz") == Array(frozen.drop { $0 != "0.9.0" }))
    }

    @Test func `another state hash, another row and a missing kind are each found`() throws {
        let lines = try Recording(release: "0.10.0", name: "volumes.xz").lines()
        let last = lines.count - 1
        let node = try #require(lines[last].digests.firstIndex { Self.kindName(of: $0) == "node" })
        let lastPlace = "line \(lines.count), entry \(lines.count) at level 12"

        var changed = lines
        changed[last].stateHash = "none"
        #expect(try differences(in: changed) == ["\(lastPlace), differs in: the state hash"])
        changed = lines
        changed[last].digests[node] += "0"
        #expect(try differences(in: changed) == ["\(lastPlace), differs in: node"])
        changed[last].digests.remove(at: node)
        #expect(try differences(in: changed) == ["\(lastPlace), differs in: node"])
    }
}
