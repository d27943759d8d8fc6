import Bytes
import Dispatching
import Glibc
import Identity
import Model
import Primitives
import Sealing
import Seams
import Store
import Wire

// MARK: - Nodes that come in

extension Manager {
    /// How long a node's certificate is valid unless the cluster's spec says otherwise.
    static let certificateSeconds: UInt64 = 7 * 86_400

    private var validity: Validity {
        let seconds = store.cluster?.spec?.certificateSeconds ?? 0
        return Validity(from: environment.time.wallClock, seconds: seconds == 0 ? Self.certificateSeconds : seconds)
    }

    private var certificateEpoch: UInt32 { max(1, store.cluster?.certificateEpoch ?? 0) }

    /// The founder's first command: from what its identity and keyring hold, with two fresh tokens.
    func makeBootstrap() throws(Failure) -> Bootstrap {
        guard let clusterKeys = keys.cluster else { throw Failure(.integrity, "the founder has no cluster keys") }
        var bootstrap = Bootstrap()
        bootstrap.cluster = try foundingCluster(clusterKeys)
        bootstrap.node = identity.row(keys.keyring, availability: foundingAvailability)
        return bootstrap
    }

    private func foundingCluster(_ clusterKeys: ClusterKeyring) throws(Failure) -> Cluster {
        var cluster = Cluster()
        cluster.id = identity.clusterID
        var spec = ClusterSpec()
        spec.name = "default"
        spec.taskHistory = 5
        spec.leaseMilliseconds = Leading.leaseMilliseconds
        spec.certificateSeconds = Self.certificateSeconds
        spec.snapshotEntries = sizes.snapshotEntries
        spec.tickMilliseconds = Member.tick.milliseconds
        cluster.spec = spec
        cluster.rootKey = identity.rootKey
        cluster.rootEpoch = 1
        cluster.certificateEpoch = 1
        var issuing = IssuingKey()
        issuing.nodeID = identity.nodeID
        issuing.certificate = identity.ownIssuer
        cluster.issuingKeys = [issuing]
        var generator = environment.makeGenerator()
        cluster.tokens = [
            try keys.makeToken(.worker, from: &generator).1, try keys.makeToken(.manager, from: &generator).1,
        ]
        cluster.payloadKeys = clusterKeys.payloadKeys.map { key in
            var epoch = KeyEpoch()
            epoch.epoch = key.epoch
            epoch.commitment = key.commitment?.bytes ?? Bytes()
            return epoch
        }
        cluster.payloadEpoch = clusterKeys.payloadEpoch
        cluster.linkEpoch = clusterKeys.linkEpoch
        cluster.lastMember = identity.member
        cluster.level = 1
        cluster.keyringCommitment = clusterKeys.commitment.bytes
        return cluster
    }

    /// A joiner came by a token: its row is committed, then it gets its certificate and ticket.
    func enrol(_ enrol: Enrol, token handle: Handle, peer: Peer) {
        guard leading != nil else {
            var answer = EnrolAnswer()
            answer.failure = Failure(.notLeader, "this manager is not the leader", try: "ask the leader")
            answer.leader = leaderNode.flatMap { store.node($0)?.address } ?? ""
            return finish(answer, peer)
        }
        do throws(Failure) {
            let (node, issuing) = try row(for: enrol, handle)
            try checkLoopback(of: node, from: peer.connection.peer)
            guard node.role == .manager else { return add(node, nil, enrol, peer) }
            reach(enrol.address) { [weak self] failure in
                if let failure { self?.refuse(failure, peer) } else { self?.add(node, issuing, enrol, peer) }
            }
        } catch {
            refuse(error, peer)
        }
    }

    /// Refuses a joiner on another host where a loopback address would be dialled: it could never take part.
    private func checkLoopback(of joiner: Node, from source: SocketAddress) throws(Failure) {
        let own = environment.network.addresses().map(\.address)
        guard !source.isLoopback, !own.contains(source.host ?? "") else {
            return
        }
        if SocketAddress(identity.address)?.isLoopback == true {
            let isAlone = store.managerAddresses.count == 1
            throw Failure(
                .unavailable, "manager \(identity.name) advertises \(identity.address), which other hosts can't reach",
                why: "a loopback address always means the host that uses it",
                try: isAlone
                    ? "on \(identity.name), restart conclaved with --advertise \(own.first ?? "ADDRESS"); then join again"
                    : "join from the managers' own host; a manager can change its address only while it is the only one"
            )
        }
        if joiner.role == .manager, SocketAddress(joiner.address)?.isLoopback == true {
            throw Failure(
                .invalid, "this node advertises \(joiner.address), which the other managers can't reach",
                why: "a loopback address always means the host that uses it",
                try: "--advertise-addr \(source.host ?? "ADDRESS")")
        }
    }

    /// Dials a manager that wants to join: one that nobody can dial would vote by its own links to this leader, and be
    /// missing when the others need it to elect the next.
    private func reach(_ address: String, done: @escaping (Failure?) -> Void) {
        guard let target = SocketAddress(address) else {
            return done(Failure(.invalid, "\(address) is not a valid address", try: "--advertise-addr host:port"))
        }
        environment.network.connect(target, timeout: Links.dialTimeout) { result in
            switch result {
            case .success(let connection):
                connection.abort()
                done(nil)
            // A node outside of a cluster hangs up at once.
            case .failure(let error) where error.code == ECONNRESET: done(nil)
            case .failure(let error):
                done(
                    Failure(
                        .unavailable, "the leader can't reach the new manager at \(address)", why: error.detail,
                        try: "open that port, or --advertise-addr with an address that all managers reach"))
            }
        }
    }

    private func add(_ node: Node, _ issuing: IssuingKey?, _ enrol: Enrol, _ peer: Peer) {
        do throws(Failure) {
            try Admission.checkJoiner(node, among: store.allNodes + joiners) {
                leading?.dispatcher.channel(of: $0) != nil
            }
        } catch {
            return refuse(error, peer)
        }
        joiners.append(node)
        var command = AddNode()
        command.node = node
        command.issuingKey = issuing
        var proposal = Proposal()
        var actor = Actor()
        actor.kind = .cluster
        actor.name = "join from \(peer.address)"
        proposal.actor = actor
        proposal.time = environment.time.wallClock
        proposal.command = .addNode(command)
        member.proposeEntry(proposal) { [weak self] result in
            guard let self else { return }
            joiners.removeAll { $0.id == node.id }
            switch result {
            case .failure(let failure): refuse(failure, peer)
            case .success(let applied):
                if let failure = applied.outcome.failure {
                    guard let joined = earlierRow(of: enrol) else { return refuse(failure, peer) }
                    let issuing = store.cluster?.issuingKeys.first { $0.nodeID == joined.id }
                    return finish(answer(for: joined, joined.member, issuing), peer)
                }
                finish(answer(for: node, applied.outcome.member, issuing), peer)
            }
        }
    }

    /// The joiner's row from an earlier attempt, whose answer was lost with the leader that gave it.
    private func earlierRow(of enrol: Enrol) -> Node? {
        store.allNodes.first { $0.key == enrol.key && $0.incarnation == enrol.incarnation }
    }

    private func row(for enrol: Enrol, _ handle: Handle) throws(Failure) -> (Node, IssuingKey?) {
        guard let token = store.cluster?.tokens.first(where: { $0.handle == handle }),
            (try? enrol.checkTokenSignature(tokenKey: token.publicKey)) != nil
        else { throw Failure(.denied, "A valid join token is necessary to join this cluster") }
        guard PublicKey(enrol.key) != nil, enrol.address.utf8.count <= StoreLimits.addressBytes,
            enrol.description?.encodedSize ?? 0 <= StoreLimits.descriptionBytes
        else { throw Failure(.invalid, "the enrolment is incomplete") }
        var generator = environment.makeGenerator()
        var node = Node()
        node.id = NodeID(random: &generator)
        node.name = enrol.name
        var spec = NodeSpec()
        spec.availability = enrol.availability == .unspecified ? .active : enrol.availability
        spec.role = token.role
        node.spec = spec
        node.role = token.role
        node.description = enrol.description ?? NodeDescription()
        node.description?.hostname = enrol.name
        node.incarnation = enrol.incarnation
        node.address = enrol.address
        node.key = enrol.key
        node.serial = Serial(random: &generator)
        node.certificateEnd = Timestamp(seconds: validity.end)
        node.ticket = Handle(random: &generator)
        node.ticketEpoch = keys.cluster?.linkEpoch ?? 0
        guard token.role == .manager else { return (node, nil) }
        guard let key = VerifyingKey(enrol.issuingKey) else { throw Failure(.invalid, "the enrolment is incomplete") }
        try checkAddress(enrol.address)
        guard let seed = keys.cluster?.rootSeed else {
            throw Failure(.unavailable, "this manager does not hold the root key")
        }
        node.memberState = .learner
        var issuing = IssuingKey()
        issuing.nodeID = node.id
        issuing.certificate = Root.certify(
            issuingKey: key, of: node.id, clusterID: identity.clusterID, serial: Serial(random: &generator),
            epoch: certificateEpoch,
            validity: Validity(from: environment.time.wallClock, seconds: CertificateBody.maxSeconds),
            root: SigningKey(seed: seed))
        return (node, issuing)
    }

    /// Of two managers with one address only one would be found. A host that has lost its state has no link any more.
    private func checkAddress(_ address: String) throws(Failure) {
        let other = store.allNodes.first { row in
            row.role == .manager && row.address == address && (row.id == identity.nodeID || links.peers[row.id] != nil)
        }
        guard let other else { return }
        throw Failure(
            .unavailable, "\(address) is already the address of the running manager \(store.shownName(other))",
            try: "--advertise-addr with this host's own address; if this host was that manager, again in a minute")
    }

    private func answer(for node: Node, _ member: MemberID, _ issuing: IssuingKey?) -> EnrolAnswer {
        var answer = EnrolAnswer()
        guard let issuer = keys.issuingKey, let key = PublicKey(node.key),
            let linkKey = keys.linkKey(node.ticketEpoch)
        else {
            answer.failure = Failure(
                .unavailable, "this manager can't issue certificates yet", try: "again in a second")
            return answer
        }
        answer.nodeID = node.id
        answer.member = member
        answer.clusterID = identity.clusterID
        answer.rootKey = identity.rootKey
        answer.certificate = issuer.certify(
            node: node.id, role: node.role, key: key, clusterID: identity.clusterID, serial: node.serial,
            epoch: certificateEpoch, validity: validity)
        answer.issuer = identity.ownIssuer
        answer.ownIssuer = issuing?.certificate ?? Bytes()
        answer.ticket = node.ticket
        answer.ticketKey = linkKey.lend { LinkTicket(handle: node.ticket, linkKey: $0).key }
        answer.managers = store.managerAddresses
        answer.role = node.role
        answer.ticketEpoch = node.ticketEpoch
        return answer
    }

    private func refuse(_ failure: Failure, _ peer: Peer) {
        var answer = EnrolAnswer()
        answer.failure = failure
        finish(answer, peer)
    }

    private func finish(_ answer: EnrolAnswer, _ peer: Peer) {
        let body = answer.failure == nil ? answer.encodedForWiping() : answer.encoded()
        peer.sendFrame(.enrolAnswer, stream: 0, flags: [.end, .response], body)
        environment.time.after(.seconds(2)) { [weak peer] in peer?.closeChannel() }
    }
}
