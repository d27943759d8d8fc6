import Admission
import Bytes
import Cryptography
import Identity
import KeyManagement
import ManagerState
import Meanings
import Model
import Store
import Wire

/// The joiners at one manager, from their request to their certificate. `proto/README.md` §5.
///
///     arrived ──▶ probed, if it is a manager ──▶ row proposed ──applied──▶ answered with its identity
///        └──────────────────┴─────────────────────────┴──▶ answered with a failure, or that its row waits for approval
///
/// A joiner's row is committed before it gets a certificate, so no certificate exists without a row.
package struct Enrolment {
    /// A joiner that has proved a token in its handshake.
    package struct Request {
        package var enrol: Enrol
        package var token: Handle
        /// The address that its connection came from.
        package var source: SocketAddress
        /// The addresses of this manager's host, without loopback.
        package var ownAddresses: [String]
        /// The joiner's wall clock; zero: not known.
        package var time = Timestamp.zero

        package init(_ enrol: Enrol, token: Handle, source: SocketAddress, ownAddresses: [String]) {
            self.enrol = enrol
            self.token = token
            self.source = source
            self.ownAddresses = ownAddresses
        }
    }

    package enum Event {
        case arrived(Request)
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

    private struct PendingJoin {
        var row: Node
        let token: Handle
        let source: SocketAddress
        var isProposed = false
    }

    /// By the joiner's channel, until its answer.
    private var joiners: [ChannelID: PendingJoin] = [:]
    private var generator: SecureGenerator

    package init(generator: SecureGenerator) { self.generator = generator }

    /// Takes one event of the joiner on `channel`, and returns the next action for it.
    ///
    /// Bug: `probed` or `applied` for a joiner that is not waiting for that event.
    package mutating func step(
        _ event: Event, of channel: ChannelID, keys: ManagerKeys, _ view: some ManagerView
    ) -> Effect {
        do throws(Failure) {
            switch (event, joiners.removeValue(forKey: channel)) {
            case (.arrived(let request), _): return try admitJoiner(request, on: channel, keys, view)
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
        _ request: Request, on channel: ChannelID, _ keys: ManagerKeys, _ view: some ManagerView
    ) throws(Failure) -> Effect {
        guard view.isLeading else {
            var answer = EnrolAnswer()
            answer.failure = Failure(.notLeader, "this manager is not the leader", try: "ask the leader")
            answer.leader = view.leader.flatMap { view.store.node($0)?.address } ?? ""
            return .answer(answer)
        }
        guard let token = view.store.cluster?.tokens.first(where: { $0.handle == request.token }),
            (try? request.enrol.checkTokenSignature(tokenKey: token.publicKey)) != nil
        else { throw Failure(.denied, "A valid join token is necessary to join this cluster").because(.invalidToken) }
        // The token may have ended since it admitted this very joiner.
        if let row = Self.earlierRow(key: request.enrol.key, request.enrol.incarnation, view) {
            return .answer(try identity(of: row, keys, view))
        }
        guard request.enrol.awaited == .none else {
            throw Failure(.denied, "this node was not approved", why: "an operator removed it while it waited")
        }
        try Self.checkLimits(of: token, request, view)
        let row = try makeRow(for: request.enrol, with: token)
        guard request.enrol.level >= FeatureLevel.previous else {
            throw .outdatedNode(row.name, level: request.enrol.level)
        }
        if token.role == .manager, let why = view.store.lackOfLevel(request.enrol.level) {
            throw Failure(.conflict, "this node can't join as a manager", why: why, try: "upgrade this node first")
        }
        if row.role == .manager { try Self.checkAddressIsFree(row.address, view) }
        try Self.checkLoopback(of: row, request, view)
        let joiner = PendingJoin(row: row, token: token.handle, source: request.source)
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
        of joiner: PendingJoin, on channel: ChannelID, _ view: some ManagerView
    ) throws(Failure) -> Effect {
        // The names of rows that are proposed and not yet applied are taken too.
        let proposed = joiners.filter(\.value.isProposed).sorted { $0.key < $1.key }.map(\.value.row)
        try NodeAdmission.checkJoiner(joiner.row, in: view.store, proposed: proposed) {
            view.sessionChannel(of: $0) != nil
        }
        var joiner = joiner
        let cluster = view.store.cluster ?? Cluster()
        joiner.row.credential = Credential(key: joiner.row.key, in: cluster, from: &generator)
        joiner.row.certificateStart = view.wallClock
        joiner.row.certificateEnd = cluster.certificateEnd(from: view.wallClock)
        joiner.isProposed = true
        joiners[channel] = joiner
        let add = AddNode {
            $0.node = joiner.row
            $0.token = joiner.token
        }
        return .propose(Proposal(.addNode(add), cause: "join from \(joiner.source)", at: view.wallClock))
    }
}

// MARK: - The row

extension Enrolment {
    private static let incomplete = Failure(.invalid, "the enrolment is incomplete")

    private static func checkLimits(of token: JoinToken, _ request: Request, _ view: some ManagerView) throws(Failure) {
        guard var refusal = token.refusal(at: view.wallClock) else { return }
        if token.refusal(at: request.time) == nil,
            let skew = ClockSkew.seconds(of: request.time, against: view.wallClock)
        {
            refusal.why = ClockSkew.sentence(skew, of: "this host", against: view.identity.name)
        }
        throw refusal
    }

    /// A node that waits for approval is a worker until then; if its token is for a manager, it is promoted afterwards.
    private mutating func makeRow(for enrol: Enrol, with token: JoinToken) throws(Failure) -> Node {
        guard PublicKey(enrol.key) != nil, enrol.address.utf8.count <= StoreLimits.addressBytes,
            enrol.description?.encodedSize ?? 0 <= StoreLimits.descriptionBytes
        else { throw Self.incomplete }
        var row = Node()
        row.id = NodeID(random: &generator)
        row.name = enrol.name
        row.spec = NodeSpec {
            $0.availability = enrol.availability.effective
            $0.role = token.role
        }
        row.role = token.approve ? .worker : token.role
        row.pending = token.approve
        row.memberState = row.role == .manager ? .learner : .unspecified
        row.description = enrol.description ?? NodeDescription()
        row.description?.hostname = enrol.name
        row.incarnation = enrol.incarnation
        row.address = enrol.address
        row.key = enrol.key
        return row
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
    private static func checkLoopback(of row: Node, _ request: Request, _ view: some ManagerView) throws(Failure) {
        let source = request.source
        let own = request.ownAddresses
        let identity = view.identity
        guard !source.isLoopback, !own.contains(source.host ?? "") else { return }
        let why = "a loopback address always means the host that uses it"
        if SocketAddress(identity.address)?.isLoopback == true {
            throw Failure(
                .unavailable, "manager \(identity.name) advertises \(identity.address), which other hosts can't reach",
                why: why,
                try:
                    "on \(identity.name), restart conclaved with --advertise \(own.first ?? "ADDRESS"); then join again"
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
    /// The row from a joiner's earlier attempt: it waits for approval, or its answer was lost with a leader.
    private static func earlierRow(key: Bytes, _ incarnation: Incarnation, _ view: some ManagerView) -> Node? {
        view.store.nodes(withKey: key).first { $0.incarnation == incarnation }
    }

    private mutating func identity(
        of joiner: PendingJoin, after outcome: Outcome, _ keys: ManagerKeys, _ view: some ManagerView
    ) throws(Failure) -> EnrolAnswer {
        let own = joiner.row
        guard let row = view.store.node(own.id) ?? Self.earlierRow(key: own.key, own.incarnation, view) else {
            throw outcome.failure ?? Self.incomplete
        }
        return try identity(of: row, keys, view)
    }

    private mutating func identity(
        of row: Node, _ keys: ManagerKeys, _ view: some ManagerView
    ) throws(Failure) -> EnrolAnswer {
        guard !row.pending else {
            return EnrolAnswer {
                $0.nodeID = row.id
                $0.pending = true
            }
        }
        return try keys.issueIdentity(for: row, view, from: &generator)
    }
}
