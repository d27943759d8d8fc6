import Meanings
import Model
import Testing

/// The table of frame types against rules that are stated independently of it. `proto/README.md` §3.1.
struct FrameTypeTests {
    private func types(where isIncluded: (FrameType) -> Bool) -> Set<FrameType> {
        Set(FrameType.allCases.filter(isIncluded))
    }

    @Test(arguments: FrameType.allCases)
    func `the link and consensus go first, and snapshots last`(type: FrameType) {
        let expected: UInt8 =
            switch type.rawValue {
            case 1...16: 0
            case 17...19: 2
            default: 1
            }
        #expect(type.priority == expected)
    }

    @Test(arguments: FrameType.allCases)
    func `snapshots and streams take the bulk lane, and a connection's own frames take both`(type: FrameType) {
        let expected: FrameType.Lane? =
            switch type.rawValue {
            case 1, 7...9, 11...13, 16, 32...46, 64...65: .control
            case 17...19, 48...62, 66...69: .bulk
            default: nil
            }
        #expect(type.lane == expected)
    }

    @Test func `only the first frame of a conversation opens a stream`() {
        #expect(
            types(where: \.isOpening) == [
                .request, .execStart, .logsStart, .getUsage, .checkPaths, .surveyEngine, .getLastOutput, .snapshotOffer,
            ])
    }

    @Test func `only chunks of data count against credit`() {
        #expect(types(where: \.isStreamed) == [.snapshotChunk, .execInput, .execOutput, .logsChunk, .backupChunk])
    }

    @Test func `frames that may hold a value or a key in the clear are secret`() {
        #expect(
            types(where: \.isSecret) == [
                .request, .reply, .enrolAnswer, .unlockAnswer, .renewed, .holding, .execInput, .execOutput,
            ])
    }

    @Test func `only managers may send consensus, snapshots and keys`() {
        let expected: Set<FrameType> = [
            .enrolAnswer, .clusterKeys, .clusterKeysStored, .raft, .snapshotOffer, .snapshotChunk, .snapshotAnswer,
            .clusterKeysWanted, .unlockAnswer, .renewalDue, .renewed, .imageAnswer,
        ]
        #expect(types(where: { $0.senders == .managers }) == expected)
    }

    @Test func `a number from a later version is unknown, and is accepted from nobody`() {
        let type = FrameType(number: 14)
        #expect(type == .unknown && type.messageName == nil && type.senders.isEmpty)
    }
}
