import Bytes
import Identity
import Model
import Primitives
import Sealing
import Store
import Wire

/// The joiners at one manager, from their request to their certificate. `proto/README.md` §5.
///
///     arrived ──▶ probed, if it is a manager ──▶ row proposed ──applied──▶ answered with its identity
///        └──────────────────┴─────────────────────────┴──▶ answered with a failure
///
/// A joiner's row is committed before it gets a certificate, so no certificate exists without a row.
package struct Enrolment {
    /// A joiner that has proved a token in its handshake.
    package struct Arrival {
        package var enrol: Enrol
        package var token: Handle
        /// The address that its connection came from.
        package var source: SocketAddress
        /// The addresses of this manager's host, without loopback.
        package var ownAddresses: [String]

        package init(_ enrol: Enrol, token: Handle, source: SocketAddress, ownAddresses: [String]) {
            self.enrol = enrol
            self.token = token
            self.source = source
            self.ownAddresses = ownAddresses
        }
    }

    package enum Event {
        case arrived(Arrival)
        /// The answer to `probe`: why the address can't be reached; `nil`: it can.
        case probed(error: String?)
        case applied(Result<Applied, Failure>)
    }

    package enum Effect {
        /// Dials the address and hangs up.
        case probe(SocketAddress)
        case propose(Proposal)
        /// Sends the answer and ends the joiner's channel.
        case answer(EnrolAnswer)
    }

    private struct Joiner {
        let row: Node
        let issuingKey: IssuingKey?
        let source: SocketAddress
        var isProposed = false
    }

    /// By the joiner's channel, until its answer.
    private var joiners: [ChannelID: Joiner] = [:]
    private var generator: SecureGenerator

    package init(generator: SecureGenerator) { self.generator = generator }

    /// Takes one event of the joiner on `channel`, and returns the next step for it.
    ///
    /// Bug: `probed` or `applied` for a joiner that is not waiting for that event.
    package mutating func step(
        _ event: Event, of channel: ChannelID, keys: ManagerKeys, _ view: some ManagerView
    ) -> Effect {
        do throws(Failure) {
            switch (event, joiners.removeValue(forKey: channel)) {
            case (.arrived(let arrival), _): return try admitJoiner(arrival, on: channel, keys, view)
            case (.probed(nil), let joiner?): return try proposeRow(of: joiner, on: channel, view)
            case (.probed(let error?), let joiner?):
                throw Failure(
                    .unavailable, "the leader can't reach the new manager at \(joiner.row.address)", why: error,
                    try: "open that port, or --advertise-addr with an address that all managers reach")
            case (.applied(let result), let joiner?):
                return .answer(try identity(of: joiner, after: try result.get().outcome, keys, view))
            case (.probed, nil), (.applied, nil): preconditionFailure("an answer for a joiner that is not waiting")
            }
        } catch {
            return .answer(EnrolAnswer { $0.failure = error })
        }
    }

    private mutating func admitJoiner(
        _ arrival: Arrival, on channel: ChannelID, _ keys: ManagerKeys, _ view: some ManagerView
    ) throws(Failure) -> Effect {
        guard view.isLeading else {
            var answer = EnrolAnswer()
            answer.failure = Failure(.notLeader, "this manager is not the leader", try: "ask the leader")
            answer.leader = view.leader.flatMap { view.store.node($0)?.address } ?? ""
            return .answer(answer)
        }
        let row = try makeRow(for: arrival, keys, view)
        let issuingKey = row.role == .manager ? try certifyIssuingKey(arrival.enrol, of: row, keys, view) : nil
        try Self.checkLoopback(of: row, arrival, view)
        let joiner = Joiner(row: row, issuingKey: issuingKey, source: arrival.source)
        guard row.role == .manager else { return try proposeRow(of: joiner, on: channel, view) }
        // A manager that can't be dialled would vote over its own links to this leader, and be missing when the others
        // need it to elect the next one.
        guard let address = SocketAddress(row.address) else {
            throw Failure(.invalid, "\(row.address) is not a valid address", try: "--advertise-addr host:port")
        }
        joiners[channel] = joiner
        return .probe(address)
    }

    private mutating func proposeRow(
        of joiner: Joiner, on channel: ChannelID, _ view: some ManagerView
    ) throws(Failure) -> Effect {
        // The names of rows that are proposed and not yet applied are taken too.
        let proposed = joiners.filter(\.value.isProposed).sorted { $0.key < $1.key }.map(\.value.row)
        try Admission.checkJoiner(joiner.row, among: view.store.allNodes + proposed) {
            view.sessionChannel(of: $0) != nil
        }
        joiners[channel] = joiner
        joiners[channel]?.isProposed = true
        let add = AddNode { ($0.node, $0.issuingKey) = (joiner.row, joiner.issuingKey) }
        return .propose(Proposal(.addNode(add), cause: "join from \(joiner.source)", at: view.wallClock))
    }
}

// MARK: - The row

extension Enrolment {
    private static let incomplete = Failure(.invalid, "the enrolment is incomplete")

    private mutating func makeRow(
        for arrival: Arrival, _ keys: ManagerKeys, _ view: some ManagerView
    ) throws(Failure) -> Node {
        let enrol = arrival.enrol
        guard let token = view.store.cluster?.tokens.first(where: { $0.handle == arrival.token }),
            (try? enrol.checkTokenSignature(tokenKey: token.publicKey)) != nil
        else { throw Failure(.denied, "A valid join token is necessary to join this cluster") }
        guard PublicKey(enrol.key) != nil, enrol.address.utf8.count <= StoreLimits.addressBytes,
            enrol.description?.encodedSize ?? 0 <= StoreLimits.descriptionBytes
        else { throw Self.incomplete }
        var row = Node()
        row.id = NodeID(random: &generator)
        row.name = enrol.name
        row.spec = NodeSpec { ($0.availability, $0.role) = (enrol.availability.effective, token.role) }
        row.role = token.role
        row.memberState = token.role == .manager ? .learner : .unspecified
        row.description = enrol.description ?? NodeDescription()
        row.description?.hostname = enrol.name
        row.incarnation = enrol.incarnation
        row.address = enrol.address
        row.key = enrol.key
        row.serial = Serial(random: &generator)
        row.certificateEnd = Timestamp(seconds: view.certificateValidity.end)
        row.ticket = Handle(random: &generator)
        row.ticketEpoch = keys.cluster?.linkEpoch ?? 0
        return row
    }

    private mutating func certifyIssuingKey(
        _ enrol: Enrol, of row: Node, _ keys: ManagerKeys, _ view: some ManagerView
    ) throws(Failure) -> IssuingKey {
        guard let key = VerifyingKey(enrol.issuingKey) else { throw Self.incomplete }
        try Self.checkAddressIsFree(row.address, view)
        guard let seed = keys.cluster?.rootSeed else {
            throw Failure(.unavailable, "this manager does not hold the root key")
        }
        let certificate = Root.certify(
            issuingKey: key, of: row.id, clusterID: view.identity.clusterID, serial: Serial(random: &generator),
            epoch: view.certificateEpoch, validity: Validity(from: view.wallClock, seconds: CertificateBody.maxSeconds),
            root: SigningKey(seed: seed))
        return IssuingKey { ($0.nodeID, $0.certificate) = (row.id, certificate) }
    }

    /// Of two managers with one address, only one could be dialled. A host that has lost its state no longer has a
    /// link.
    private static func checkAddressIsFree(_ address: String, _ view: some ManagerView) throws(Failure) {
        let store = view.store
        let other = store.memberRows.first { $0.role == .manager && $0.address == address && view.isReachable($0.id) }
        guard let other else { return }
        throw Failure(
            .unavailable, "\(address) is already the address of the running manager \(store.shownName(other))",
            try: "--advertise-addr with this host's own address; if this host was that manager, again in a minute")
    }

    /// Refuses a joiner on another host if a loopback address would be dialled: it could never take part.
    private static func checkLoopback(of row: Node, _ arrival: Arrival, _ view: some ManagerView) throws(Failure) {
        let (source, own, identity) = (arrival.source, arrival.ownAddresses, view.identity)
        guard !source.isLoopback, !own.contains(source.host ?? "") else { return }
        let why = "a loopback address always means the host that uses it"
        if SocketAddress(identity.address)?.isLoopback == true {
            throw Failure(
                .unavailable, "manager \(identity.name) advertises \(identity.address), which other hosts can't reach",
                why: why,
                try: view.store.managerAddresses.count == 1
                    ? "on \(identity.name), restart conclaved with --advertise \(own.first ?? "ADDRESS"); then join again"
                    : "join from the managers' own host; a manager can change its address only while it is the only one"
            )
        }
        if row.role == .manager, SocketAddress(row.address)?.isLoopback == true {
            throw Failure(
                .invalid, "this node advertises \(row.address), which the other managers can't reach", why: why,
                try: "--advertise-addr \(source.host ?? "ADDRESS")")
        }
    }
}

// MARK: - The identity

extension Enrolment {
    private func identity(
        of joiner: Joiner, after outcome: Outcome, _ keys: ManagerKeys, _ view: some ManagerView
    ) throws(Failure) -> EnrolAnswer {
        var (row, issuingKey) = (joiner.row, joiner.issuingKey)
        row.member = outcome.member
        if let failure = outcome.failure {
            // The joiner may have a row from an earlier attempt, whose answer was lost with the leader that gave it.
            let earlier = view.store.allNodes.first { $0.key == row.key && $0.incarnation == row.incarnation }
            guard let earlier else { throw failure }
            (row, issuingKey) = (earlier, view.store.cluster?.issuingKeys.first { $0.nodeID == earlier.id })
        }
        guard let issuer = keys.issuingKey, let key = PublicKey(row.key), let linkKey = keys.linkKey(row.ticketEpoch)
        else { throw Failure(.unavailable, "this manager can't issue certificates yet", try: "again in a second") }
        let own = view.identity
        var answer = EnrolAnswer()
        answer.nodeID = row.id
        answer.member = row.member
        answer.role = row.role
        answer.clusterID = own.clusterID
        answer.rootKey = own.rootKey
        answer.certificate = issuer.certify(
            node: row.id, role: row.role, key: key, clusterID: own.clusterID, serial: row.serial,
            epoch: view.certificateEpoch, validity: view.certificateValidity)
        answer.issuer = own.ownIssuer
        answer.ownIssuer = issuingKey?.certificate ?? Bytes()
        answer.ticket = row.ticket
        answer.ticketKey = linkKey.lend { LinkTicket(handle: row.ticket, linkKey: $0).key }
        answer.ticketEpoch = row.ticketEpoch
        answer.managers = view.store.managerAddresses
        return answer
    }
}

extension ManagerView {
    /// The validity of a node's certificate that is issued now.
    fileprivate var certificateValidity: Validity {
        Validity(from: wallClock, seconds: (store.cluster?.spec ?? ClusterSpec()).effectiveCertificateSeconds)
    }

    fileprivate var certificateEpoch: UInt32 { max(1, store.cluster?.certificateEpoch ?? 0) }
}
