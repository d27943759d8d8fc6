import Foundation
import Linux
import Model
import Node
import TestSupport
import TestTraits
import Testing

@testable import Store

/// The frozen states that have every kind of object. `ReleasesTests` runs daemons on them.
@Suite(.needs("xz")) struct RichStateTests {
    private static let releases = Recording.releases(with: "rich-state.tar.gz")

    /// The kinds that the releases with rich states could not all store, by the level that brought each.
    private static let laterKinds: [SavedKind: UInt32] = [.pastUse: 12]

    /// The store that a manager's snapshot and the entries after it give.
    private static func store(of manager: String, in archive: String) throws -> ReplicatedStore {
        let folder = TemporaryFolder("rich")
        try output(of: "tar", "--no-same-owner", "-xzf", archive, "-C", folder.path)
        let found = try Recovery(LinuxEnvironment(), state: folder["\(manager)/state"], unlock: nil).salvageState()
        #expect(found.damage == nil)
        return found.store
    }

    /// The kinds that a store could have at its level, but has no record of.
    private static func missingKinds(in store: ReplicatedStore) throws -> [SavedKind] {
        let present = Set(try Replayer.records(of: store).map(\.kind))
        return SavedKind.allCases.filter { laterKinds[$0, default: 0] <= store.level && !present.contains($0.rawValue) }
    }

    private func archive(of release: String) -> String {
        "\(Recording.releasesFolder.path)/\(release)/rich-state.tar.gz"
    }

    @Test(arguments: releases)
    func `a rich state has every kind that its release could store`(release: String) throws {
        let missing = try Self.missingKinds(in: Self.store(of: "m1", in: archive(of: release)))
        #expect(missing == [], "a new kind needs a step in Tools/Freezing/rich-state, and its level in laterKinds")
    }

    @Test(arguments: releases, ["m1", "m2"])
    func `a release's snapshot and the entries after it give the store that its whole log gives`(
        release: String, manager: String
    ) throws {
        let loaded = try Self.store(of: manager, in: archive(of: release))
        var replayer = Replayer()
        for line in try Recording(release: release, name: "rich-state.xz").lines().prefix(Int(loaded.index.rawValue)) {
            _ = try replayer.replay(line)
        }
        try #require(replayer.store.index == loaded.index)
        #expect(try Replayer.digests(of: loaded) == Replayer.digests(of: replayer.store))
    }
}
