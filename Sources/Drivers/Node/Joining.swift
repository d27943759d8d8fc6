import Bytes
import Glibc
import Identity
import Link
import Model
import Primitives
import Sealing
import Seams
import Wire

/// One attempt to join a cluster by a token: dials its managers in turn until the leader enrols this node.
///
/// The manager's chain is held against the root in the token before this node says anything of itself; the token's
/// secret itself never leaves.
final class Joining: LinkAuthority {
    /// What came of it: all that a node's state directory begins with.
    typealias Outcome = Result<(NodeIdentity, Keyring), Failure>

    let localKey: AgreementKey
    var isWorker: Bool { false }
    private let environment: any Environment
    private let token: JoinSecret
    private let enrol: Enrol
    private let issuingSeed: SecretBox?
    private let name: String
    private var addresses: [String]
    private var tried: Set<String> = []
    /// Those that the user named.
    private let managers: [String]
    /// Whether a leader was missing, or went without an answer: another one finishes what it began.
    private var awaitsLeader = false
    private var peer: Peer?
    private var rootKey = Bytes()
    private var lastFailure: Failure?
    /// The address that is being tried.
    private var current = ""
    /// Why addresses could not be dialled; a follower may go on naming one of them as its leader's.
    private var dialErrors: [String: String] = [:]
    private var done: ((Outcome) -> Void)?

    private static let checkPort =
        "check the address, that conclaved runs there, and that no firewall blocks the TCP port"

    init(
        environment: any Environment, token: JoinSecret, request: JoinCluster, name: String,
        address: String, description: NodeDescription, timeout: Duration, done: @escaping (Outcome) -> Void
    ) {
        self.environment = environment
        self.token = token
        self.done = done
        self.name = name
        managers = request.managers
        addresses = managers
        var generator = environment.makeGenerator()
        localKey = AgreementKey(random: &generator)
        var enrol = Enrol()
        enrol.key = localKey.publicKey.bytes
        enrol.name = name
        enrol.address = address
        enrol.availability = request.availability
        enrol.incarnation = Incarnation(random: &generator)
        enrol.description = description
        enrol.level = 1
        if token.role == .manager {
            let seed = SecretBox(Random.secret(32, from: &generator))
            issuingSeed = seed
            enrol.issuingKey = SigningKey(seed: seed).publicKey.bytes
        } else {
            issuingSeed = nil
        }
        enrol.sign(by: token)
        self.enrol = enrol
        environment.time.after(timeout) { [weak self] in
            self?.finish(
                .failure(
                    self?.lastFailure
                        ?? Failure(
                            .timedOut, "Timeout was reached before node joined.",
                            why: "\(self?.current ?? "") did not answer as a manager",
                            try: "check that the manager runs and that its port can be reached from here")))
        }
    }

    func start() { next() }

    private func next() {
        guard done != nil else { return }
        guard let address = addresses.first else {
            if awaitsLeader {
                awaitsLeader = false
                (addresses, tried) = (managers, [])
                environment.time.after(.milliseconds(500)) { [weak self] in self?.next() }
                return
            }
            return finish(
                .failure(lastFailure ?? Failure(.unavailable, "no manager could be reached", try: "check the address")))
        }
        addresses.removeFirst()
        tried.insert(address)
        current = address
        guard let target = SocketAddress(address, defaultPort: 7377) else {
            lastFailure = Failure(
                .invalid, "\(address) is not a valid address", try: "HOST:PORT, such as 10.0.0.1:7377")
            return next()
        }
        environment.network.connect(target, timeout: Links.dialTimeout) { [self] result in
            switch result {
            // A node that is no manager hangs up at once, sometimes before the connection is reported.
            case .failure(let error) where error.code == ECONNRESET:
                lastFailure = refusal(by: target)
                next()
            case .failure(let error):
                dialErrors[address] = error.detail
                lastFailure = Failure(
                    .unavailable, "\(address) can't be reached", why: error.detail,
                    try: target.isLoopback
                        ? "the manager's own address: a loopback address always means this host"
                        : Self.checkPort)
                next()
            // The user was told that the join failed: a row for this node would only block its name.
            case .success(let connection) where done == nil: connection.abort()
            case .success(let connection):
                let hello = LinkHello(purpose: .join, epoch: 0, handle: token.handle)
                let peer = Peer(
                    dial: connection, hello: hello, key: token.sharedKey, environment: environment, authority: self)
                self.peer = peer
                peer.onMessage = { [self] message in received(message) }
                rootKey = Bytes()
                lastFailure = nil
                peer.onClosed = { [self] in
                    if done != nil, self.peer === peer {
                        if lastFailure == nil, !rootKey.isEmpty {
                            awaitsLeader = true
                            lastFailure = Failure(.unavailable, "the connection to \(address) was lost")
                        }
                        lastFailure = lastFailure ?? refusal(by: target)
                        next()
                    }
                }
            }
        }
    }

    /// The other end hung up before it proved who it is, and gives a stranger no reason.
    private func refusal(by target: SocketAddress) -> Failure {
        Failure(
            .denied, "A valid join token is necessary to join this cluster",
            why: target.isLoopback
                ? "\(target) is this host, and no manager here accepts this token"
                : "\(target) is not a manager or has just stopped, or the token was rotated or is another cluster's",
            try: "on a manager: conclave swarm join-token " + (token.role == .manager ? "manager" : "worker"))
    }

    private func received(_ message: FramedMessage) {
        guard message.type == .enrolAnswer, let answer = try? EnrolAnswer.decode(wiping: message.body) else { return }
        if let failure = answer.failure {
            lastFailure = failure
            if failure.code == .notLeader {
                awaitsLeader = true
                let isNamed = !answer.leader.isEmpty
                lastFailure = Failure(
                    .unavailable,
                    isNamed
                        ? "the leader, \(answer.leader), can't be reached from here"
                        : "The swarm does not have a leader",
                    why: dialErrors[answer.leader] ?? "", try: isNamed ? Self.checkPort : "")
                if isNamed, !tried.contains(answer.leader) { addresses.insert(answer.leader, at: 0) }
                peer?.closeChannel()
                return
            }
            return finish(.failure(failure))
        }
        var identity = NodeIdentity()
        identity.version = NodeIdentity.currentVersion
        identity.clusterID = answer.clusterID
        identity.nodeID = answer.nodeID
        identity.member = answer.member
        identity.incarnation = enrol.incarnation
        identity.name = name
        identity.rootKey = rootKey
        identity.certificate = answer.certificate
        identity.issuer = answer.issuer
        identity.ownIssuer = answer.ownIssuer
        identity.managers = answer.managers
        identity.managersKnownAt = environment.time.wallClock
        identity.address = enrol.address
        identity.ticketEpoch = answer.ticketEpoch
        var keyring = Keyring()
        keyring.generation = 1
        keyring.clusterID = answer.clusterID
        keyring.nodeID = answer.nodeID
        keyring.nodeKey = localKey.secret
        keyring.issuingSeed = issuingSeed
        keyring.ticket = answer.ticket
        keyring.ticketKey = answer.ticketKey
        var generator = environment.makeGenerator()
        keyring.logKeys = [EpochKey(epoch: 1, key: SecretBox(Random.secret(32, from: &generator)))]
        keyring.logEpoch = 1
        finish(.success((identity, keyring)))
    }

    private func finish(_ outcome: Outcome) {
        guard let done else { return }
        self.done = nil
        peer?.closeChannel()
        done(outcome)
    }

    // MARK: - Who is at the other end

    func answerHello(_ hello: LinkHello) -> (SecretBox, ResponderPayload)? { nil }
    func isFreshOpening(_ ephemeral: Bytes) -> Bool { false }
    func dialBulk(beside control: Peer) {}
    func weighChannel(_ peer: Peer) {}

    func judgeResponder(_ payload: ResponderPayload, key: PublicKey, peer: Peer) throws(LinkError) -> InitiatorPayload {
        guard let root = VerifyingKey(payload.rootKey) else { throw .unauthorised("no root key") }
        let clusterID = payload.parameters?.clusterID ?? .none
        guard Root.digest(clusterID: clusterID, rootKey: root).matches(token.rootDigest) else {
            throw .unauthorised("the token is for another cluster")
        }
        do throws(IdentityError) {
            let certified = try Anchor(clusterID: clusterID, rootKey: root).checkChain(
                certificate: payload.certificate, issuer: payload.issuer, at: environment.time.wallClock)
            guard certified.key == key, certified.role == .manager, !certified.isExpired else {
                throw .certificate("it is not a manager")
            }
        } catch {
            throw .unauthorised("\(error)")
        }
        rootKey = payload.rootKey
        var own = InitiatorPayload()
        var parameters = LinkParameters()
        parameters.version = 1
        parameters.clusterID = clusterID
        parameters.incarnation = enrol.incarnation
        own.parameters = parameters
        own.enrol = enrol
        return own
    }

    func judgeInitiator(_ payload: InitiatorPayload, key: PublicKey, hello: LinkHello, peer: Peer) throws(LinkError) {
        throw .refused
    }
}
