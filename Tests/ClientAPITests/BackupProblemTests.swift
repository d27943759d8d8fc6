import Bytes
import Meanings
import Model
import Reporting
import Store
import TestSupport
import Testing
import Wire

@testable import RequestSupport

struct BackupProblemTests {
    private func setKey(_ byte: UInt8, _ scene: RoleScene) {
        // A leader's first command lists the cluster's keys.
        if scene.team.store.keyState == nil { scene.manager.commit(.turnKeys(TurnKeys { $0.listed = [KeyEpoch()] })) }
        let key = RecoveryKey { $0.key = Bytes([UInt8](repeating: byte, count: 32)) }
        scene.manager.commit(.changeCluster(ChangeCluster { $0.recoveryKey = key }))
    }

    private func noteBackup(isBesideState: Bool = false, _ scene: RoleScene) {
        var note = NoteBackup(.stored, index: scene.team.store.index)
        (note.through, note.isBesideState) = (scene.team.store.time, isBesideState)
        scene.manager.commit(.noteBackup(note))
    }

    @Test func `a generated value needs a backup that is not beside a manager's state`() throws {
        let scene = try RoleScene(.dataKey)
        #expect(scene.team.problems(.recoveryKeyMissing).count == 1)
        setKey(1, scene)
        #expect(scene.team.problems(.recoveryKeyMissing).isEmpty && scene.team.problems(.recoveryKeyReplaced).isEmpty)
        noteBackup(isBesideState: true, scene)
        #expect(scene.team.problems(.backupOutdated).map(\.object?.name) == ["elsewhere"])
        noteBackup(scene)
        #expect(scene.team.problems(.backupOutdated).isEmpty)
    }

    @Test func `another recovery key is announced, and outdates the last backup`() throws {
        let scene = try RoleScene(.ordinary)
        setKey(1, scene)
        noteBackup(scene)
        setKey(1, scene)
        #expect(scene.team.problems(.backupOutdated).isEmpty)
        setKey(2, scene)
        #expect(scene.team.problems(.backupOutdated) == [.backupBeforeRevocation])
        #expect(scene.team.problems(.recoveryKeyReplaced).count == 1)
    }

    @Test func `a former administrator may know the recovery key`() throws {
        let scene = try RoleScene(.ordinary)
        setKey(1, scene)
        #expect(try scene.leftoversOfAdministrator().contains("the recovery key"))
    }

    @Test func `the previous level asks for no key that it could not store`() throws {
        let scene = try RoleScene(.dataKey, level: FeatureLevel.previous)
        #expect(scene.team.problems(.recoveryKeyMissing).isEmpty && scene.team.problems(.backupOutdated).isEmpty)
    }
}
