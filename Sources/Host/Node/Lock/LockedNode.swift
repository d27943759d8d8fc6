import Bytes
import Cryptography
import Link
import Meanings
import Membership
import Model
import Platform
import Sealing
import SharedRules
import Transport
import Wire

/// A manager whose keyring is locked. It tries its TPM and waits for its holders; under autolock, it asks each of the other
/// managers for its part, until one hands it over.
final class LockedNode {
    let identity: NodeIdentity
    let slots: [KeySlot]
    let localKey: AgreementKey
    let port: LockedPort
    let readmission: ReadmissionAsker
    private let environment: any Environment
    private let overrides: [(manager: String, address: String)]
    private let tpm: (any TPM)?
    private var tpmFault: Fault?
    private var opened: ((AgreementKey, _ by: String) -> Void)?
    private var peers: [NodeID: Peer] = [:]
    private var failedAddresses: [String: Moment] = [:]
    /// Why each manager has not handed the part over.
    private var refusals: [NodeID: String] = [:]
    /// The managers that gave no answer when they were last asked: they are down, or locked too.
    private var unreachable: Set<NodeID> = []
    private let startedAt: Moment
    /// Whether an operator's key is being tried; a passphrase takes much memory, so there is one at a time.
    var isTrying = false

    private static let pause = Duration.milliseconds(500)
    /// How long after its start the node lets clients wait. Peers that refuse for longer need an operator.
    private static let clientWaitLimit = Duration.seconds(20)

    init(
        _ identity: NodeIdentity, slots: [KeySlot], file: SealedKeyring,
        overrides: [(manager: String, address: String)], tpm: (any TPM)?,
        environment: any Environment
    ) {
        self.tpm = tpm
        self.identity = identity
        self.slots = slots
        self.overrides = overrides
        self.environment = environment
        startedAt = environment.time.now
        var generator = environment.makeGenerator()
        localKey = AgreementKey(random: &generator)
        port = LockedPort(of: identity.nodeID, key: localKey, slots: slots, environment)
        readmission = ReadmissionAsker(
            identity, file, key: localKey, book: AddressBook(overrides: overrides), environment)
    }

    private var others: [ManagerAddress] { identity.otherManagers }

    /// The node's state, for `status`.
    var state: String {
        if identity.removed { return "locked; \(Failure.nodeRemoved.message); try: conclave swarm leave --force" }
        if let obstacle = readmission.obstacle { return "locked; it was demoted, but \(obstacle)" }
        if slots.contains(where: \.isOpener) { return "locked; \(awaitedOpeners); or try: conclave swarm unlock" }
        guard slots.peerSlot != nil, !others.isEmpty else { return "locked" }
        let reasons = others.map { "\($0.shownName): \(refusals[$0.nodeID] ?? "no answer yet")" }
        return "locked; asking the other managers to unlock it (\(reasons.joined(separator: "; ")))"
    }

    private var awaitedOpeners: String {
        let names = slots.holders.map(name).distinct
        let holders = "it opens once \(names.joined(separator: " or ")) runs, and reaches it at \(identity.address)"
        let chip = tpmFault.map { "its TPM does not open it: \($0.revealed)" } ?? "its TPM is being asked"
        return ((slots.tpm == nil ? [] : [chip]) + (names.isEmpty ? [] : [holders])).joined(separator: "; ")
    }

    private func name(of slot: KeySlot) -> String { slot.holderName.isEmpty ? slot.holder.short : slot.holderName }

    /// The answer to a client's request. It tells the client to wait while the keyring may still open without a person.
    var requestFailure: Failure {
        let hasPeer = slots.peerSlot != nil && others.contains { !unreachable.contains($0.nodeID) }
        let mayOpen = hasPeer || slots.contains(where: \.isOpener)
        return mayOpen && environment.time.now - startedAt < Self.clientWaitLimit ? .askingPeers : .locked
    }

    /// - Parameter opened: called once, with the key of a slot, and who has given it.
    func startAsking(opened: @escaping (AgreementKey, _ by: String) -> Void) {
        self.opened = opened
        port.onOpened = { [weak self] key, slot in if let self { self.opened.take()?(key, name(of: slot)) } }
        askTPM(Backoff(from: Self.pause, upTo: .seconds(15)))
        // One after the other: each that is asked writes to the log.
        for (index, manager) in others.enumerated() {
            environment.time.after(Self.pause / 2 * index) { [weak self] in self?.askManager(manager) }
        }
    }

    func stopAsking() {
        readmission.stopAsking()
        port.closePort()
        opened = nil
        for node in peers.keys.sorted() { peers[node]?.closeChannel() }
    }

    /// Its driver may be loaded after the daemon has started.
    private func askTPM(_ backoff: Backoff<Duration>) {
        guard opened != nil, let slot = slots.tpm else { return }
        tpm?.openSlot(slot) { [weak self] key, fault in
            guard let self else { return }
            tpmFault = fault
            if let key { opened.take()?(key, "its TPM") }
            environment.time.after(backoff.pause) { [weak self] in self?.askTPM(backoff.doubled()) }
        }
    }

    private func askManager(_ manager: ManagerAddress) {
        let book = AddressBook(overrides: overrides) { [failedAddresses] in failedAddresses[$0] }
        guard opened != nil, let slot = slots.peerSlot,
            let text = book.bestAddress(of: book.overrides(for: manager) + [manager.address]),
            let address = SocketAddress(text)
        else { return }
        environment.sockets.connect(address, timeout: Links.dialTimeout) { [weak self] result in
            guard let self else { return }
            switch result {
            case .success(let connection) where opened != nil: greetManager(manager, at: text, over: connection, slot)
            case .success(let connection): connection.abort()
            case .failure: askAgain(manager, failed: text, "it is not running, or is locked too")
            }
        }
    }

    private func greetManager(
        _ manager: ManagerAddress, at text: String, over connection: any Connection, _ slot: KeySlot
    ) {
        let (hello, requestKey) = slot.unlockRequest(of: identity.nodeID)
        let peer = Peer(dial: connection, hello: hello, key: requestKey, environment: environment, authority: self)
        peers[manager.nodeID] = peer
        var refusal: String?
        peer.onClosed = { [weak self] in
            self?.askAgain(
                manager, failed: refusal == nil ? text : nil,
                refusal ?? "it is locked too, or this node is no longer one of its managers")
        }
        peer.onMessage = { [weak self] frame in
            guard frame.type == .unlockAnswer, let answer = try? UnlockAnswer.decode(wiping: frame.body) else { return }
            refusal = answer.failure?.message
            guard let part = answer.part, part.count == 32 else { return }
            let key = AgreementKey(secret: part)
            if slot.isOpened(by: key) { self?.opened.take()?(key, "the other managers") }
        }
    }

    private func askAgain(_ manager: ManagerAddress, failed address: String?, _ why: String) {
        if let address {
            failedAddresses[address] = environment.time.now
            unreachable.insert(manager.nodeID)
        } else {
            unreachable.remove(manager.nodeID)
        }
        peers[manager.nodeID] = nil
        refusals[manager.nodeID] = why
        environment.time.after(Self.pause) { [weak self] in self?.askManager(manager) }
    }
}

extension LockedNode: GuestAuthority {
    /// The pre-shared key has proved the other end, and the part proves itself by opening the slot.
    func authorizeResponder(_ payload: ResponderPayload, key: PublicKey, peer: Peer) -> InitiatorPayload {
        InitiatorPayload { $0.parameters = LinkParameters { $0.level = FeatureLevel.own } }
    }
}

extension [KeySlot] {
    /// The slot that the other managers can open.
    var peerSlot: KeySlot? { first { $0.kind == .peers && $0.proof.count == 32 } }
}

extension KeySlot {
    /// The beginning of the handshake in which a locked manager asks for the key of this slot.
    func unlockRequest(of node: NodeID) -> (hello: LinkHello, key: SecretBox) {
        let hello = LinkHello(purpose: .unlock, epoch: epoch, handle: Handle(reusing: node))
        return (hello, sharedKey)
    }
}
