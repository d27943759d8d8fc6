import Bytes
import Cryptography
import Link
import Meanings
import Model
import Platform
import Sealing
import Wire

/// What a locked manager answers at its port: an `AddressChallenge`, and its holders. Anything else is met with a reset.
package final class LockedPort: LinkAuthority {
    package let localKey: AgreementKey
    /// Called with the key of a holder's slot.
    package var onOpened: ((AgreementKey, KeySlot) -> Void)?
    private let node: NodeID
    private let slots: [KeySlot]
    private let environment: any Environment
    /// The newest callers, whose handshakes may be incomplete.
    private var callers: [Peer] = []

    /// A further caller evicts the oldest.
    private static let maxCallers = 64

    /// - Parameter key: the key of the manager's requests.
    package init(of node: NodeID, key: AgreementKey, slots: [KeySlot], _ environment: any Environment) {
        self.node = node
        localKey = key
        self.slots = slots.holders
        self.environment = environment
    }

    package func answerCaller(_ connection: any Connection) {
        if callers.count >= Self.maxCallers { callers.removeFirst().evict() }
        let peer = Peer(accept: connection, environment: environment, authority: self)
        callers.append(peer)
        peer.onClosed = { [weak self, unowned peer] in self?.callers.removeAll { $0 === peer } }
        peer.onMessage = { [weak self, unowned peer] frame in
            let half = Holding(frame)?.half
            peer.closeChannel()
            guard let slot = self?.slot(named: peer.hello), let key = slot.key(with: half) else { return }
            self?.onOpened?(key, slot)
        }
    }

    package func closePort() {
        onOpened = nil
        for peer in callers { peer.closeChannel() }
    }

    private func slot(named hello: LinkHello?) -> KeySlot? {
        hello?.purpose == .hold ? slots.first { $0.pair == hello?.handle } : nil
    }

    package func admitsHello(of peer: Peer) -> Bool {
        guard peer.hello == AddressChallenge.makeQuestion(for: node) else { return true }
        peer.connection.write([localKey.publicKey.bytes])
        peer.closeChannel()
        return false
    }

    package func answerHello(_ hello: LinkHello) -> (SecretBox, ResponderPayload)? {
        slot(named: hello).map { ($0.sharedKey, .ofHeldManager) }
    }

    /// Any copy of this disk has the pre-shared key, so only the half proves the caller.
    package func authorizeInitiator(_ payload: InitiatorPayload, key: PublicKey, hello: LinkHello, peer: Peer) {}

    package func authorizeResponder(_ payload: ResponderPayload, key: PublicKey, peer: Peer) throws(LinkError)
        -> InitiatorPayload
    {
        throw .refused
    }

    package var isWorker: Bool { false }
    package func isFreshOpening(_ ephemeral: Bytes) -> Bool { true }
    package func dialBulk(beside control: Peer) {}
    package func weighChannel(_ peer: Peer) {}
}

extension ResponderPayload {
    /// The answer to a holder, which is the same from a locked manager and a running one.
    static var ofHeldManager: ResponderPayload {
        ResponderPayload { $0.parameters = LinkParameters { $0.level = FeatureLevel.own } }
    }
}

extension Holding {
    /// Decodes a frame, and wipes it; `nil`: it is anything else.
    package init?(_ frame: FramedMessage) {
        defer { frame.wipeSecret() }
        guard frame.type == .holding, let holding = try? Holding.decode(frame.body) else { return nil }
        self = holding
    }
}

extension ChannelEnd {
    package func sendHolding(_ fill: (inout Holding) -> Void) {
        var holding = Holding()
        fill(&holding)
        sendFrame(.holding, holding.encodedForWiping())
    }
}
