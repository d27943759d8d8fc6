import Bytes
import Cryptography
import Identity
import Model
import Testing
import Wire

/// An anchor's way from root to root.
struct RootTests {
    private let cluster = ClusterID(high: 1, low: 1)
    private let now = Timestamp(seconds: 1_800_000_000)
    /// The key of epoch 1 comes first.
    private let keys = (0..<20).map { _ in
        var random = SecureGenerator()
        return SigningKey(random: &random)
    }

    private var anchor: Anchor { Anchor(clusterID: cluster, rootKey: keys[0].publicKey) }

    private func transition(from old: Int, to new: Int, in other: ClusterID? = nil) -> RootTransition {
        Root.transition(
            from: keys[old - 1], to: keys[new - 1].publicKey, epoch: UInt32(new), clusterID: other ?? cluster)
    }

    private func rootEpoch(ofChainUnder epoch: Int, _ anchor: Anchor) -> UInt32? {
        var random = SecureGenerator()
        let (issuing, node) = (SigningKey(random: &random), NodeID(high: 2, low: 2))
        let (serial, validity) = (Serial(high: 3, low: 3), Validity(from: now, seconds: 60))
        let issuer = Root.certify(
            issuingKey: issuing.publicKey, of: node, clusterID: cluster, serial: serial, epoch: 1, validity: validity,
            root: keys[epoch - 1])
        let certificate = issuing.certify(
            node: node, role: .worker, key: AgreementKey(random: &random).publicKey, clusterID: cluster,
            serial: serial, epoch: 1, validity: validity)
        return (try? anchor.checkChain(certificate: certificate, issuer: issuer, at: now))?.rootEpoch
    }

    @Test func `an anchor follows signed transitions, and reports the root of each chain`() {
        let offered = [transition(from: 1, to: 2), transition(from: 2, to: 5)]
        let extended = anchor.extended(by: offered)
        #expect([1, 2, 5, 6].map { rootEpoch(ofChainUnder: $0, extended) } == [1, 2, 5, nil])
        #expect(extended.extended(by: offered) == extended && rootEpoch(ofChainUnder: 2, anchor) == nil)
    }

    @Test func `a transition that is changed, self-signed, foreign or after a gap is ignored`() {
        let genuine = transition(from: 1, to: 2)
        let changes: [(inout RootTransition) -> Void] = [
            { $0.epoch = 3 }, { $0.key = keys[2].publicKey.bytes }, { $0.key = Bytes() }, { $0.signature = Bytes() },
            { $0.signature = genuine.signature.slice(0..<63) }, { $0 = transition(from: 2, to: 2) },
            { $0 = transition(from: 2, to: 3) }, { $0 = transition(from: 1, to: 2, in: ClusterID(high: 2, low: 2)) },
        ]
        for (index, change) in changes.enumerated() {
            var forged = genuine
            change(&forged)
            #expect(anchor.extended(by: [forged]) == anchor, "change \(index)")
        }
    }

    @Test func `a replaced root can't name another successor, and no epoch goes back`() {
        let extended = anchor.extended(by: [transition(from: 1, to: 3)])
        let offered = [transition(from: 1, to: 9), transition(from: 3, to: 2), transition(from: 3, to: 3)]
        #expect(extended.newestRoot.epoch == 3 && extended.extended(by: offered) == extended)
    }

    @Test(arguments: [StoreLimits.roots, StoreLimits.roots + 1])
    func `a node can follow as many missed rotations as the cluster remembers`(missed: Int) {
        let offered = (1...missed).map { transition(from: $0, to: $0 + 1) }
        #expect(anchor.extended(by: offered).roots.count == (missed == StoreLimits.roots ? missed + 1 : 1))
    }

    @Test func `an anchor with a malformed root trusts nothing`() {
        let broken = Anchor(clusterID: cluster, rootKey: [1], roots: [])
        #expect(
            rootEpoch(ofChainUnder: 1, broken) == nil && broken.extended(by: [transition(from: 1, to: 2)]) == broken)
    }

    @Test func `clocks differ only beyond five minutes, and an unknown clock differs from none`() {
        let skews = [300, 301, -300, -301].map {
            ClockSkew.seconds(of: Timestamp(seconds: UInt64(Int(now.seconds) + $0)), against: now)
        }
        #expect(skews == [nil, 301, nil, -301] && ClockSkew.seconds(of: .zero, against: now) == nil)
        #expect(ClockSkew.seconds(of: Timestamp(rawValue: .max), against: .zero) == 18_446_744_073)
    }
}
