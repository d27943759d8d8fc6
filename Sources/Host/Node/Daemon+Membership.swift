import Admission
import Applying
import Bytes
import Identity
import Logging
import ManagerState
import Managing
import Meanings
import Membership
import Model
import NodeAgent
import Platform
import Queries
import SharedRules
import Store
import Transport
import Wire

// MARK: - Entering and leaving a cluster

extension Daemon {
    /// Why this node can't enter a cluster, in any phase but `outside`.
    private var obstacle: Failure {
        if case .entering = phase {
            return Failure(
                .conflict, "This node is already entering a swarm.",
                why: "it is joining one, or a backup is being restored here", try: "again in a minute")
        }
        if case .leaving = phase { return alreadyLeaving }
        if isRemoved {
            return Failure(
                .conflict, "This node is already part of a swarm.", why: Failure.nodeRemoved.message,
                try: Failure.nodeRemoved.advice
            ).because(.alreadyInCluster)
        }
        return Failure(
            .conflict, "This node is already part of a swarm.",
            try: currentManager == nil
                ? "\"conclave swarm leave\" to leave this swarm and join another one"
                : "\"conclave status\". Leaving would erase this manager's copy of the cluster's state"
        ).because(.alreadyInCluster)
    }

    private var alreadyLeaving: Failure {
        Failure(
            .conflict, "This node is leaving its swarm already", why: "its tasks are being stopped",
            try: "wait until \"conclave status\" shows that it has left")
    }

    /// This node's name: from the request, or else from the daemon's flag.
    private func nodeName(_ requested: String) throws(Failure) -> String {
        let name = requested.isEmpty ? settings.name : requested
        try NodeAdmission.checkNodeName(name: name)
        return name
    }

    /// The address at which other nodes reach this one: from the request, from the daemon's flag, or chosen by
    /// `Advertising`.
    ///
    /// - Parameter manager: the address that the node joins at; its route decides between several addresses.
    func advertised(_ requested: String, toward manager: String? = nil) throws(Failure) -> Advertising.Choice {
        guard case .tcp(let listenHost, let listenPort)? = tcpListener?.address else {
            throw Failure(.unspecified, "this daemon has no TCP port")
        }
        let target = manager.flatMap { SocketAddress($0, defaultPort: listenPort) }.flatMap { $0.isLoopback ? nil : $0 }
        // Addresses that are reserved for documentation have no route but the default one.
        let destinations = [target?.host, "203.0.113.1", "2001:db8::1"].compactMap(\.self)
        let advertising = Advertising(
            listenHost: listenHost, listenPort: listenPort, own: environment.sockets.addresses(),
            routed: destinations.compactMap(environment.sockets.source).first)
        var choice = try advertising.chooseAddress(requested.isEmpty ? settings.advertise : requested)
        if !settings.advertise.isEmpty, (try? advertising.chooseAddress(settings.advertise))?.address != choice.address
        {
            choice.warning =
                "conclaved runs with --advertise \(settings.advertise), and the node moves to that "
                + "address at its next start; remove that option to stay at \(choice.address)"
        }
        return choice
    }

    func isOwnAddress(_ address: String) -> Bool {
        environment.sockets.addresses().contains { $0.address == SocketAddress(address)?.host }
    }

    /// The address that replaces the identity's: that of `--advertise`, or, if the host has lost the old one, its
    /// address on the route to a manager. `nil`: the old one stays.
    private func newAddress(for identity: NodeIdentity) -> Advertising.Choice? {
        guard settings.advertise.isEmpty else { return try? advertised("") }
        guard identity.ownsAddress, !isOwnAddress(identity.address) else { return nil }
        let manager = settings.peers.first?.address ?? identity.otherManagers.first?.address
        // Without a route the network may only be late, and the address that is left may be a container bridge's.
        guard let host = manager.flatMap({ SocketAddress($0)?.host }),
            let routed = environment.sockets.source(toward: host),
            let choice = try? advertised("", toward: manager), SocketAddress(choice.address)?.host == routed
        else { return nil }
        return choice
    }

    /// The identity with the node's present address. The node names it on each link, and the leader commits it.
    ///
    /// - Throws: `unavailable` while the disk can't be written, or the advertised interface has no address.
    func readdressed(_ identity: NodeIdentity) throws(Failure) -> NodeIdentity {
        guard let flagged = newAddress(for: identity), flagged.address != identity.address else { return identity }
        // Before an interface is up, its name would be taken for a host name, and announced to the cluster.
        if flagged.mayBeInterface, identity.ownsAddress, !isOwnAddress(identity.address) {
            throw Failure(
                .unavailable, "the network interface \(settings.advertise) has no address yet",
                try: "again once it has one; if it is a host name, advertise the full name with its domain")
        }
        var moved = identity
        moved.address = flagged.address
        moved.ownsAddress = isOwnAddress(flagged.address)
        if let own = moved.managers.firstIndex(where: { $0.nodeID == identity.nodeID }) {
            moved.managers[own].address = moved.address
        }
        do throws(SystemError) { try state.save(moved) } catch {
            throw StateDirectory.unwritable(error)
        }
        logger.info("this node has a new address", ["address": moved.address, "before": identity.address])
        if !flagged.warning.isEmpty { logger.warning(flagged.warning) }
        return moved
    }

    func createCluster(_ requested: InitCluster, _ done: @escaping (Result<Reply, Failure>) -> Void) {
        guard case .outside = phase else { return done(.failure(obstacle)) }
        do throws(Failure) {
            let choice = try advertised(requested.advertise)
            var generator = environment.makeGenerator()
            var spec = ClusterSpec()
            var lock = LockPolicy()
            try spec.applyChange(requested.settings ?? ChangeCluster())
            try spec.checkPools(beside: environment.sockets.addresses().map(\.address))
            try lock.applyChange(requested.settings ?? ChangeCluster())
            let (identity, keyring) = ClusterBootstrap.createCluster(
                name: try nodeName(requested.name), address: choice.address, spec: spec,
                lock: lock == LockPolicy() ? nil : lock, at: environment.time.wallClock,
                from: &generator)
            try createNode(identity, keyring)
            currentManager?.bootstrapAvailability = requested.availability.effective
            currentManager?.bootstrapSpec = spec
            // With autolock the answer holds the only key, so a slow disk must not make it a timeout.
            awaitCluster(within: .seconds(25), Self.addingWarning(choice.warning, to: done))
        } catch {
            stayOutside(error, done)
        }
    }

    private static func addingWarning(
        _ warning: String, to done: @escaping (Result<Reply, Failure>) -> Void
    ) -> (Result<Reply, Failure>) -> Void {
        { result in
            guard case .success(var reply) = result else { return done(result) }
            reply.warning = [reply.warning, warning].filter { !$0.isEmpty }.joined(separator: "\n")
            done(.success(reply))
        }
    }

    /// Begins a wait in the next turn. This turn's clock stood still while the node's files were written, and the time
    /// that a slow disk took must not count against the cluster.
    private func beginWait(_ begin: @escaping (Daemon, _ now: Moment) -> Void) {
        environment.time.after(.zero) { [weak self] in
            if let self { begin(self, environment.time.now) }
        }
    }

    private func awaitCluster(within limit: Duration, _ done: @escaping (Result<Reply, Failure>) -> Void) {
        beginWait { $0.awaitCluster(until: $1 + limit, done) }
    }

    /// The reply waits for the first command to be applied: only then does the cluster exist.
    private func awaitCluster(until deadline: Moment, _ done: @escaping (Result<Reply, Failure>) -> Void) {
        guard let manager = currentManager else {
            return done(.failure(Failure(.unspecified, "the node stopped while the cluster was being created")))
        }
        if let token = manager.store.cluster?.standingToken(.worker), manager.leadership != nil {
            do throws(Failure) {
                var joined = Joined()
                joined.nodeID = manager.identity.nodeID
                joined.role = .manager
                joined.workerToken = try manager.shownToken(token.handle)
                joined.unlockKey = manager.shownUnlockKey
                done(.success(Reply { $0.result = .joined(joined) }))
            } catch {
                done(.failure(error))
            }
            return
        }
        guard environment.time.now < deadline else {
            return done(.failure(Failure(.timedOut, "the cluster was not created in time", try: "conclave status")))
        }
        environment.time.after(.milliseconds(5)) { [weak self] in self?.awaitCluster(until: deadline, done) }
    }

    /// Restores a cluster from the backup that follows on the same stream.
    func restoreCluster(
        _ requested: RestoreCluster, from channel: ChannelEnd, stream: UInt32,
        _ done: @escaping (Result<Reply, Failure>) -> Void
    ) {
        guard case .outside = phase else {
            var failure = obstacle
            if case .inside = phase {
                failure.why = "a restore creates a new cluster, so it needs a node that is not part of one"
                failure.advice =
                    currentManager == nil
                    ? "conclave swarm leave, or another host"
                    : "another host. To continue with this manager's own state: \(state.recoveryAdvice). \"conclave swarm leave --force\" "
                        + "erases it"
            }
            return done(.failure(failure))
        }
        do throws(Failure) {
            guard let key = requested.key, key.count == 32 else {
                throw Failure(.invalid, "a key of 32 bytes is needed")
            }
            let choice = try advertised(requested.advertise)
            let newNode = Restoring.NewNode(
                name: try nodeName(requested.name), address: choice.address,
                availability: requested.availability.effective, state: state.path)
            phase = .entering
            restoring = Restoring(key, newNode, from: channel, stream: stream, environment: environment) {
                [weak self] outcome in self?.restoreEnded(outcome, Self.addingWarning(choice.warning, to: done))
            }
        } catch {
            done(.failure(error))
        }
    }

    private func restoreEnded(_ outcome: Restoring.Outcome, _ done: @escaping (Result<Reply, Failure>) -> Void) {
        restoring = nil
        do throws(Failure) {
            let (identity, keyring) = try outcome.get()
            try createNode(identity, keyring)
            logger.info("the cluster was restored from a backup", ["cluster": identity.clusterID.description])
            awaitCluster(within: .seconds(30)) { [weak self] result in
                let notice = self?.store?.noticeOfAwaitedNodes(besides: identity.nodeID) ?? ""
                Self.addingWarning(notice, to: done)(result)
            }
        } catch {
            stayOutside(error, done)
        }
    }

    /// A user who has seen the command fail must not find the node in a cluster after its next start.
    private func stayOutside(_ failure: Failure, _ done: (Result<Reply, Failure>) -> Void) {
        phase = .outside
        halves.take()?.stopHolding()
        try? state.discardNode()
        done(.failure(failure))
    }

    func joinCluster(
        _ requested: JoinCluster, within timeout: Duration, _ done: @escaping (Result<Reply, Failure>) -> Void
    ) {
        guard case .outside = phase else { return done(.failure(obstacle)) }
        do throws(Failure) {
            guard let text = requested.token else { throw Failure(.invalid, "a join token is needed", try: "--token") }
            let token: JoinSecret
            do throws(IdentityError) {
                token = try text.lend { (text) throws(IdentityError) in try JoinSecret(parsing: text) }
            } catch {
                throw Failure(.invalid, "invalid join token", why: "\(error)").because(.invalidToken)
            }
            guard !requested.managers.isEmpty else {
                throw Failure(
                    .invalid, "the address of a manager is needed", try: "conclave swarm join --token … HOST:PORT")
            }
            let choice = try advertised(requested.advertise, toward: requested.managers[0])
            // No node dials a worker, so its address can't be wrong.
            let done = Self.addingWarning(token.role == .manager ? choice.warning : "", to: done)
            let name = try nodeName(requested.name)
            let parts = makeParts()
            // If the join failed for lack of space, its unused record would block this name for the next attempt.
            try state.checkRoom(logBytes: token.role == .manager ? 2 * parts.logSizes.segmentBytes : 0)
            let seed = try state.joinSeed.loadOrDrawSeed()
            phase = .entering
            var enrol = Enrol {
                $0.name = name
                $0.address = choice.address
                $0.availability = requested.availability
            }
            enrol.description = NodeFacts.describe(
                files: environment.files, runners: parts.runners, taskFiles: parts.taskFiles, version: version)
            var generator = environment.makeGenerator()
            let joiner = Joiner(enrol, token: token, seed: seed, from: &generator)
            // The user of a node that waits for approval is answered early; then only the log shows the outcome.
            var answer = done
            let joining = Joining(joiner, managers: requested.managers, environment: environment) {
                [weak self] outcome in
                self?.joinEnded(outcome, within: timeout, answer)
            }
            joining.onPending = { [logger] node in
                answer(
                    .success(
                        Reply {
                            $0.result = .joined(
                                Joined {
                                    $0.nodeID = node
                                    $0.role = token.role
                                    $0.pending = true
                                })
                        }))
                answer = {
                    if case .failure(let failure) = $0, failure.code != .timedOut { logger.warning(failure.message) }
                }
            }
            self.joining = joining
            joining.startJoining(within: timeout)
        } catch {
            done(.failure(error))
        }
    }

    private func joinEnded(
        _ outcome: Joining.Outcome, within timeout: Duration, _ done: @escaping (Result<Reply, Failure>) -> Void
    ) {
        joining = nil
        do throws(Failure) {
            let (identity, keyring) = try outcome.get()
            try createNode(identity, keyring)
            beginWait { $0.awaitSession(JoinWait(since: $1, deadline: $1 + timeout), done) }
        } catch {
            stayOutside(error, done)
        }
    }

    private func awaitSession(_ joinWait: JoinWait, _ done: @escaping (Result<Reply, Failure>) -> Void) {
        guard let node else { return done(.failure(Failure(.unspecified, "the node stopped while it was joining"))) }
        switch joinWait.evaluateContact(node.leaderContact, at: environment.time.now) {
        case .joined:
            let joined = Joined {
                $0.nodeID = node.identity.nodeID
                $0.role = node.manager == nil ? .worker : .manager
            }
            done(.success(Reply { $0.result = .joined(joined) }))
        case .waiting(let pause): environment.time.after(pause) { [weak self] in self?.awaitSession(joinWait, done) }
        case .failed(let failure): done(.failure(failure))
        }
    }

    func leaveCluster(_ requested: LeaveCluster, _ done: @escaping (Result<Reply, Failure>) -> Void) {
        if case .leaving = phase { return done(.failure(alreadyLeaving)) }
        if halves?.isLeaving == true { return done(.failure(alreadyLeaving)) }
        if let joining, joining.awaitedRow != .none {
            joining.cancelJoining()
            state.joinSeed.destroySeed()
            return done(.success(Reply()))
        }
        guard node != nil else {
            return done(.failure(Failure(.denied, "This node is not part of a swarm").because(.notInCluster)))
        }
        if !requested.discards, let loss = node?.agent?.lossByLeaving(isManager: servingManager != nil) {
            return done(.failure(loss))
        }
        guard let manager = servingManager else {
            // A removed node is no longer a holder that anybody counts on.
            return releaseHalves(force: requested.force || isRemoved, done) { [weak self] in
                self?.stepLeave(.asked(.worker, force: requested.force), $0)
            }
        }
        manager.backUpOnlyCopies { [weak self] in
            guard let self, case .inside = phase, servingManager === manager else {
                return done(.failure(Failure(.unavailable, "this node has changed meanwhile", try: "again")))
            }
            let role: Leave.NodeRole = manager.isLastManager ? .lastManager : .manager
            stepLeave(
                .asked(role, force: requested.force, losesValues: manager.hasOnlyCopy && !requested.discards), done)
        }
    }

    private func stepLeave(_ event: Leave.Event, _ done: @escaping (Result<Reply, Failure>) -> Void) {
        guard let node else { return }
        for effect in node.leaveProcedure.step(event) {
            switch effect {
            case .resign(let limit):
                node.manager?.submitRequest(.leaveCluster(LeaveCluster()), within: limit) { [weak self] in
                    if $0 == nil { node.manager?.handOverAutomaticBackup() }
                    self?.stepLeave(.resigned($0), done)
                }
            case .warnOfQuorum(let why):
                logger.warning("this manager leaves while the others still count it in the quorum", ["why": why])
            case .stopNode:
                // A manager that has resigned must not go on as a worker while it waits.
                node.isLeaving = true
                phase = .leaving
                releaseHalves(force: true, done) { [self] in stopAndDiscard(node, $0) }
            case .refuse(let failure): done(.failure(failure))
            }
        }
    }

    /// Has the managers that this node opens do without it, unless it has done so already.
    ///
    /// - Parameter proceed: gets `done`, with a warning added; not called if the node must stay.
    func releaseHalves(
        force: Bool, _ done: @escaping (Result<Reply, Failure>) -> Void,
        then proceed: @escaping (@escaping (Result<Reply, Failure>) -> Void) -> Void
    ) {
        guard let halves, !halves.isLeaving else { return proceed(done) }
        halves.releaseHalves(force: force) { result in
            switch result {
            case .failure(let failure): done(.failure(failure))
            case .success(let warning): halves.stopHolding { proceed(Self.addingWarning(warning, to: done)) }
            }
        }
    }

    func stopAndDiscard(_ node: LocalNode, _ done: @escaping (Result<Reply, Failure>) -> Void) {
        phase = .leaving
        node.stopWithTasks { [weak self] in
            guard let self else { return }
            halves = nil
            hostKeys.memory?.forgetKey()
            phase = .outside
            state.joinSeed.destroySeed()
            do throws(SystemError) {
                try state.discardNode()
            } catch {
                logger.error("the node's state can't be removed: \(error)")
                return done(
                    .failure(
                        Failure(
                            .unspecified, "the node left its cluster, but its state can't be removed", why: "\(error)",
                            try: "remove \(state.path) before the daemon starts again, or it is back in that cluster")))
            }
            logger.info("node \(settings.name) left its cluster")
            done(.success(Reply()))
        }
    }
}
