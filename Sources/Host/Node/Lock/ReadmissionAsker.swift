import Bytes
import Cryptography
import KeyManagement
import Link
import Meanings
import Membership
import Model
import Platform
import Sealing
import Transport
import Wire

/// A locked manager's end of a `Readmission`: asks one manager after the other whether this node is a worker by now.
final class ReadmissionAsker {
    let localKey: AgreementKey
    /// Why a node that was demoted is still locked.
    var obstacle: String?
    private let identity: NodeIdentity
    private let file: SealedKeyring
    private let environment: any Environment
    /// The addresses to ask, starting with the next one.
    private var addresses: [String]
    private var admitted: ((Keyring) -> Void)?
    private var peer: Peer?

    private static let pause = Duration.seconds(1)

    init(
        _ identity: NodeIdentity, _ file: SealedKeyring, key: AgreementKey, book: AddressBook,
        _ environment: any Environment
    ) {
        self.identity = identity
        self.file = file
        self.environment = environment
        localKey = key
        addresses = identity.otherManagers.flatMap {
            book.overrides(for: $0) + [$0.address]
        }
    }

    var hasKey: Bool { file.readmissionProof.count == 32 }

    /// Stands in for the locked keyring, in memory only. No manager accepts its keys.
    var interimKeyring: Keyring {
        var keyring = Keyring()
        keyring.generation = min(file.generation, 1 << 62) + 1
        keyring.clusterID = identity.clusterID
        keyring.nodeID = identity.nodeID
        keyring.nodeKey = localKey.secret
        keyring.nextNodeKey = localKey.secret
        keyring.ticketKey = localKey.secret
        return keyring
    }

    /// - Parameter admitted: called with a worker's keyring after each answer that yields one, until `stopAsking`.
    func startAsking(admitted: @escaping (Keyring) -> Void) {
        guard hasKey, !addresses.isEmpty else { return }
        self.admitted = admitted
        askNextManager()
    }

    func stopAsking() {
        admitted = nil
        peer?.closeChannel()
    }

    private func askNextManager() {
        let address = addresses.removeFirst()
        addresses.append(address)
        environment.time.after(Self.pause) { [weak self] in self?.askManager(at: address, mayRedirect: true) }
    }

    private func askManager(at text: String, mayRedirect: Bool) {
        guard admitted != nil else { return }
        guard let address = SocketAddress(text), address.host != nil else { return askNextManager() }
        environment.sockets.connect(address, timeout: Links.dialTimeout) { [weak self] result in
            switch result {
            case .success(let connection) where self?.admitted == nil: connection.abort()
            case .success(let connection): self?.greetManager(over: connection, mayRedirect: mayRedirect)
            case .failure: self?.askNextManager()
            }
        }
    }

    private func greetManager(over connection: any Connection, mayRedirect: Bool) {
        let hello = LinkHello(purpose: .readmit, epoch: identity.ticketEpoch, handle: file.ticket)
        let requestKey = SecretBox(SecretBytes(copying: file.readmissionProof))
        let peer = Peer(dial: connection, hello: hello, key: requestKey, environment: environment, authority: self)
        self.peer = peer
        var leader = ""
        peer.onClosed = { [weak self] in self?.askManager(at: mayRedirect ? leader : "", mayRedirect: false) }
        peer.onMessage = { [weak self] frame in
            guard frame.type == .enrolAnswer, let answer = try? EnrolAnswer.decode(wiping: frame.body) else { return }
            leader = answer.leader
            self?.answerReceived(answer)
        }
    }

    private func answerReceived(_ answer: EnrolAnswer) {
        if answer.failure?.code == .denied { obstacle = answer.failure?.message }
        guard let holder = try? KeyHolder(identity: identity, keyring: interimKeyring),
            let keyring = Readmission.workerKeyring(
                from: answer, holder, at: environment.time.wallClock, generator: environment.makeGenerator())
        else { return }
        admitted?(keyring)
    }
}

extension ReadmissionAsker: GuestAuthority {
    /// Any copy of this disk has the pre-shared key, so the other end is checked as a worker would check it.
    func authorizeResponder(_ payload: ResponderPayload, key: PublicKey, peer: Peer) throws(LinkError)
        -> InitiatorPayload
    {
        let verdict = PeerAuthorizer(own: identity).authorizeResponder(
            payload, key: key, expected: .none, WorkerTable(), at: environment.time.wallClock)
        guard try verdict.admission.get().access == .full else { throw .refused }
        let node = identity.nodeID
        return InitiatorPayload { $0.parameters = LinkParameters { $0.nodeID = node } }
    }
}

private struct WorkerTable: NodeTable {
    var isManager: Bool { false }
    var heardLeader: NodeID? { nil }
    var tableIndex: Index { .zero }
    var tableRoots: [RootTransition] { [] }
    func row(of node: NodeID) -> Node? { nil }
}
