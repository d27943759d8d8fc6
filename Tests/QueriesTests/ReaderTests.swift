import Meanings
import Model
import Store
import Testing
import Wire

@testable import PlanningSupport
@testable import Rotating

/// Credentials that stay because a task has opened them last.
struct ReaderTests {
    /// Two tasks that are told of changes have got version 2, and have last opened `opened`.
    private static func rotated(opened: [UInt64]) throws -> Leader {
        var leader = try Leader()
        try leader.end(.succeeded, Obtained { $0.handle = "h1" })
        guard case .createService(var create) = leader.serviceCreation else { throw Failure.unexpected }
        create.spec?.task?.program?.secrets[0].reaction = Reaction { $0.signal = "HUP" }
        try leader.commit(.createService(create))
        leader.world.pass(milliseconds: 3000)
        try leader.change { $0.rotate = true }
        try leader.end(value: 2, Obtained { $0.handle = "h2" })
        leader.world.opened = opened
        leader.world.pass(milliseconds: 20_000)
        return leader
    }

    @Test(arguments: [([2, 2], false), ([2, 1], true), ([0, 0], false)] as [([UInt64], Bool)])
    func `an old credential stays only for a task that has opened it last`(opened: [UInt64], stays: Bool) throws {
        let leader = try Self.rotated(opened: opened)
        #expect(leader.first.completed == 2)
        #expect(leader.first[version: 1]?.credential == (stays ? .prepared : .retired))
        #expect(leader.world.problemCodes == (stays ? [.credentialKept] : []))
    }

    @Test func `the credential goes once the task has opened the new version`() throws {
        var leader = try Self.rotated(opened: [2, 1])
        #expect(leader.world.problems.first?.sentence.hasSuffix("task web.2 last opened v1, not v2") == true)
        leader.world.opened = [2, 2]
        leader.world.pass(milliseconds: 1000)
        #expect(leader.first[version: 1]?.credential == .retired)
    }

    @Test func `a task holds back one version at most`() throws {
        var leader = try Self.rotated(opened: [1, 1])
        try leader.change { $0.rotate = true }
        try leader.end(value: 3, Obtained { $0.handle = "h3" })
        leader.world.pass(milliseconds: 20_000)
        #expect(leader.first.versions.map(\.credential) == [.prepared, .retired, .prepared])
    }

    @Test func `a credential is retired all the same on request, and its reader is then a problem`() throws {
        var leader = try Self.rotated(opened: [2, 1])
        try leader.change { $0.retiresOld = true }
        try leader.end()
        leader.world.pass(milliseconds: 6000)
        #expect(leader.first.versions.map(\.credential) == [.retired, .prepared])
        #expect(leader.world.problemCodes == [.credentialLost])
    }
}
