import Bytes
import Cryptography
import Link
import Meanings
import Membership
import Model
import Platform
import Sealing
import Transport

/// Asks the other managers which of them are older than the previous release.
///
/// A manager names its level in the middle of a handshake. The handshake ends there, so nothing changes at either end.
final class LevelInquiry {
    let localKey: AgreementKey
    private let environment: any Environment
    private let hello: LinkHello
    private let key: SecretBox
    private var peers: [Peer] = []
    private var pending = 0
    private var outdated: Set<String> = []

    /// - Parameter key: the pre-shared key that belongs to `hello`.
    init(hello: LinkHello, key: SecretBox, environment: any Environment) {
        var generator = environment.makeGenerator()
        localKey = AgreementKey(random: &generator)
        self.hello = hello
        self.key = key
        self.environment = environment
    }

    /// - Parameter done: gets the names of the managers that answered with an older level, sorted.
    func askManagers(_ managers: [(name: String, address: SocketAddress)], done: @escaping ([String]) -> Void) {
        guard !managers.isEmpty else { return done([]) }
        pending = managers.count
        for (name, address) in managers {
            let finish = { [self] (parameters: LinkParameters?) in
                // A handshake that has failed names no level.
                if let parameters, parameters.level != 0, parameters.isOfOutdatedNode { outdated.insert(name) }
                pending -= 1
                guard pending == 0 else { return }
                peers = []
                done(outdated.sorted())
            }
            environment.sockets.connect(address, timeout: Links.dialTimeout) { [self] result in
                guard case .success(let connection) = result else { return finish(nil) }
                let peer = Peer(
                    dial: connection, hello: hello, key: key, environment: environment, authority: self)
                peer.onClosed = { [weak peer] in finish(peer?.parameters) }
                peers.append(peer)
            }
        }
    }
}

extension LevelInquiry: GuestAuthority {
    /// The pre-shared key has proved that the payload is from a manager of this cluster.
    func authorizeResponder(_ payload: ResponderPayload, key: PublicKey, peer: Peer) throws(LinkError)
        -> InitiatorPayload
    {
        throw .refused
    }
}

extension Daemon {
    /// Refuses a manager's older state while another manager still runs an older release. Writes nothing, so that release
    /// can start again; for any other state, `done` is called at once.
    package func checkOtherManagers(_ done: @escaping (Failure?) -> Void) {
        guard let (identity, keyring, slots) = state.peekAtOlderManager() else { return done(nil) }
        let inquiry: LevelInquiry
        if let keyring, let key = keyring.ticketKey {
            let hello = LinkHello(purpose: .node, epoch: identity.ticketEpoch, handle: keyring.ticket)
            inquiry = LevelInquiry(hello: hello, key: key, environment: environment)
        } else if let slot = slots.peerSlot {
            let (hello, key) = slot.unlockRequest(of: identity.nodeID)
            inquiry = LevelInquiry(hello: hello, key: key, environment: environment)
        } else {
            return done(nil)
        }
        let book = AddressBook(overrides: settings.peers)
        let others = identity.otherManagers.flatMap { manager in
            (book.overrides(for: manager) + [manager.address]).compactMap { text in
                SocketAddress(text).map { (name: text, address: $0) }
            }
        }
        inquiry.askManagers(others) {
            guard !$0.isEmpty else { return done(nil) }
            var failure = Failure.outdatedManagers($0)
            failure.why += "; nothing was written here, so the earlier version can start again"
            done(failure)
        }
    }
}
