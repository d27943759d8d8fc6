import Client
import Model
import Testing
import Wire

struct OldClusterCheckTests {
    private let local = GetStatus { $0.local = true }

    private func greeted(level: UInt32) -> OldClusterCheck {
        var check = OldClusterCheck()
        check.daemonGreeted(level: level)
        return check
    }

    private func manager(at level: UInt32) -> ClusterStatus {
        ClusterStatus { ($0.role, $0.level, $0.listsProblems) = (.manager, level, true) }
    }

    @Test func `a daemon of this release is asked nothing, whatever its store shows while it starts`() {
        #expect(OldClusterCheck().firstStep == .awaitGreeting)
        var check = greeted(level: FeatureLevel.own)
        check.daemonGreeted(level: 0)
        #expect(check.firstStep == .pass && check.refusal(of: manager(at: 3)) == nil)
    }

    @Test(arguments: [0, FeatureLevel.previous])
    func `a daemon of the previous release is asked once`(named: UInt32) {
        var check = greeted(level: named)
        #expect(check.firstStep == .ask(local))
        let step = check.nextStep(after: local, answeredBy: manager(at: FeatureLevel.previous))
        #expect(step == .pass && check.firstStep == .pass)
    }

    @Test func `an old cluster is refused on its leader's word, and served once its level has risen`() throws {
        var check = greeted(level: 0)
        let old = manager(at: FeatureLevel.previous - 1)
        let refusal = try #require(check.refusal(of: old))
        #expect(refusal.code == .unimplemented && refusal.advice.contains("conclave cluster up --upgrade"))
        var steps = [
            check.nextStep(after: local, answeredBy: old), check.nextStep(after: GetStatus(), answeredBy: old),
        ]
        steps.append(check.firstStep)
        steps.append(check.nextStep(after: GetStatus(), answeredBy: manager(at: FeatureLevel.previous)))
        #expect(steps == [.ask(GetStatus()), .refuse(refusal), .ask(local), .pass])
    }

    @Test func `a daemon that knows no level gives its own answer, and is asked again next time`() {
        let locked = ClusterStatus { ($0.role, $0.locked) = (.manager, true) }
        for status in [ClusterStatus(), ClusterStatus { $0.role = .worker }, locked] {
            var check = greeted(level: 0)
            let step = check.nextStep(after: local, answeredBy: status)
            #expect(step == .pass && check.firstStep == .ask(local) && check.refusal(of: status) == nil)
        }
    }

    @Test func `a manager without a level is old only if it lists no problems either`() {
        #expect(greeted(level: 0).refusal(of: manager(at: 0)) == nil)
        #expect(greeted(level: 0).refusal(of: ClusterStatus { $0.role = .manager }) != nil)
    }

    @Test func `only what an upgrade needs reaches an old cluster`() {
        func isChecked(_ operation: Operation) -> Bool {
            OldClusterCheck.applies(to: Request(operation, timeout: .seconds(1)))
        }
        var seen = ChangeCluster { $0.seenUnlockEpoch = 2 }
        let needed: [Operation] = [
            .getStatus(GetStatus()), .unlockNode(UnlockNode()), .getUnlockKey(GetUnlockKey()), .changeCluster(seen),
            .createBackup(CreateBackup()), .noteBackup(NoteBackup()), .listNodes(ListObjects()),
            .listServices(ListObjects()), .changeNode(ChangeNode()), .deleteNode(DeleteNode()),
            .claimFolder(ClaimFolder()),
        ]
        for operation in needed { #expect(!isChecked(operation), "\(operation)") }
        seen.autolock = false
        let others: [Operation] = [
            .changeCluster(seen), .putSecret(PutSecret()), .putPiece(PutPiece()), .deployStack(DeployStack()),
            .previewChange(PreviewChange()), .listSecrets(ListObjects()),
        ]
        for operation in others { #expect(isChecked(operation), "\(operation)") }
        #expect(OldClusterCheck.applies(to: Request()))
    }
}
