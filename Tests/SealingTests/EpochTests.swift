import Bytes
import Cryptography
import Model
import Sealing
import Testing
import Wire

/// A cluster's keyring with the payload keys 1, 2 and 300, and a value that was sealed under the first.
struct EpochTests {
    private let cluster = ClusterID(high: 1, low: 1)
    private let secret = SecretID(high: 2, low: 2)
    private var keys: ClusterKeyring
    private let sealed: Bytes

    init() throws {
        var random = SecureGenerator()
        var keys = ClusterKeyring(random: &random)
        keys.addKeys(of: ClusterKeyring([.payload], epoch: 300, random: &random))
        keys.addKeys(of: ClusterKeyring([.payload, .root], epoch: 2, random: &random))
        self.keys = keys
        sealed = try #require(keys.payloadKeys.key(of: 1)).lend { [cluster, secret] in
            ValueEnvelope(
                sealing: SecretBytes(copying: [4, 2] as Bytes), secretID: secret, clusterID: cluster, epoch: 1,
                payloadKey: $0, random: &random)
        }.encoded()
    }

    private func rewrap(_ envelope: Bytes, to epoch: UInt32, as other: SecretID? = nil) throws -> Rewrap {
        var random = SecureGenerator()
        return try ValueEnvelope.decode(envelope).rewrap(
            secretID: other ?? secret, clusterID: cluster, keys: keys, to: epoch, random: &random)
    }

    private func value(in envelope: Bytes, keeping epoch: UInt32) -> [UInt8]? {
        let kept = keys.keeping { $1 == epoch }
        guard let opened = try? ValueEnvelope.decode(envelope).open(secretID: secret, clusterID: cluster, keys: kept)
        else { return nil }
        return unsafe opened.borrow { unsafe [UInt8]($0) }
    }

    @Test func `a value that was wrapped again opens with the newest key alone, and keeps its ciphertext`() throws {
        var envelope = sealed
        for epoch in [2, 300] as [UInt32] {
            envelope = try #require(ValueEnvelope.applying(try rewrap(envelope, to: epoch), to: envelope))
            #expect(ValueEnvelope.epoch(of: envelope) == epoch)
            #expect(value(in: envelope, keeping: epoch) == [4, 2] && value(in: envelope, keeping: 1) == nil)
        }
        #expect(try ValueEnvelope.decode(envelope).ciphertext == ValueEnvelope.decode(sealed).ciphertext)
    }

    @Test func `a wrap can't move a value to another secret, value or missing key`() throws {
        #expect(throws: SealingError.refused) { try rewrap(sealed, to: 2, as: SecretID(high: 3, low: 3)) }
        #expect(throws: SealingError.missingKey(epoch: 3)) { try rewrap(sealed, to: 3) }
        var other = try rewrap(sealed, to: 2)
        other.valueID = ValueID(high: 1, low: 1)
        #expect(ValueEnvelope.applying(other, to: sealed) == nil)
    }

    @Test(arguments: [UInt32(1), 127, 128, 1 << 16, .max])
    func `an envelope's epoch is read from its first bytes, and never past their end`(epoch: UInt32) throws {
        var envelope = try ValueEnvelope.decode(sealed)
        envelope.epoch = epoch
        let read = (0...12).map { ValueEnvelope.epoch(of: envelope.encoded().slice(0..<$0)) }
        #expect(Set(read) == [0, epoch] && read.last == epoch)
    }

    @Test func `added keys are sorted by epoch, and never replace one`() {
        var (merged, random) = (keys, SecureGenerator())
        merged.addKeys(of: ClusterKeyring([.payload, .root], epoch: 1, random: &random))
        merged.addKeys(of: ClusterKeyring([.payload, .root], epoch: 2, random: &random))
        #expect(merged == keys && keys[.payload].map(\.epoch) == [1, 2, 300] && keys[.root].map(\.epoch) == [1, 2])
    }

    @Test func `a keyring drops exactly the keys that are not named, and keeps the key of requests`() throws {
        let named = keys.names.filter { $0.epoch == 2 }
        let kept = try ClusterKeyring.decode(keys.keeping(named).encodedSecret())
        #expect(kept.names == named && kept.holds(named) && !kept.holds(keys.names) && kept.rootSeed == nil)
        #expect(kept.requestKey != nil && kept.requestKey == keys.requestKey)
    }

    @Test func `keys belong to a cluster only if their commitments match, and staged ones may be missing`() {
        var (state, random) = (Cluster(), SecureGenerator())
        state.keyState = KeyState { ($0.keys, $0.stagedEpoch) = (keys.names, 300) }
        #expect(keys.keeping { $1 != 300 }.belong(to: state) && !keys.keeping { $1 != 2 }.belong(to: state))
        var foreign = keys
        foreign[.link] = ClusterKeyring(random: &random)[.link]
        #expect(foreign.holds(keys.names) && !foreign.belong(to: state))
    }
}
