import Bytes
import Identity
import Logging
import Model
import Sealing
import Seams
import Store
import Wire

// MARK: - Coming in and going out

extension Daemon {
    /// Why this node can't enter a cluster; it is not outside of one.
    private var obstacle: Failure {
        if case .entering = phase {
            return Failure(
                .conflict, "This node is entering a swarm already.",
                why: "it is joining one, or a backup is being restored here", try: "again in a minute")
        }
        if case .leaving = phase { return alreadyLeaving }
        return Failure(
            .conflict, "This node is already part of a swarm.",
            try: currentManager == nil
                ? "\"conclave swarm leave\" to leave this swarm and join another one"
                : "\"conclave status\". Leaving would erase what this manager has of its cluster")
    }

    /// How this manager goes on alone; the lock of its state directory must be free for it.
    private var recovery: String {
        "stop conclaved, then conclaved recover --force-new-cluster --state-dir \(state.path)"
    }

    private var alreadyLeaving: Failure {
        Failure(
            .conflict, "This node is leaving its swarm already", why: "its tasks are being stopped",
            try: "\"conclave status\" until it is part of none")
    }

    /// What this node is called: as asked, or as flagged.
    private func nodeName(_ wish: String) throws(Failure) -> String {
        let name = wish.isEmpty ? settings.name : wish
        try Admission.check(name: name)
        return name
    }

    /// Where others reach this node: as asked, as flagged, as it listens, or by its one address.
    func advertised(_ wish: String) throws(Failure) -> String {
        guard case .tcp(let listenHost, _)? = port?.address, case .tcp(_, let listenPort)? = port?.address else {
            throw Failure(.unspecified, "this daemon has no TCP port")
        }
        let text = wish.isEmpty ? settings.advertise : wish
        if !text.isEmpty {
            guard let address = SocketAddress(text, defaultPort: listenPort) else {
                throw Failure(.invalid, "\(text) is no address", try: "--advertise-addr host:port")
            }
            guard "\(address)".utf8.count <= StoreLimits.addressBytes else {
                throw Failure(
                    .invalid, "an address has at most \(StoreLimits.addressBytes) bytes",
                    try: "--advertise-addr host:port")
            }
            return "\(address)"
        }
        if listenHost != "0.0.0.0", listenHost != "::" {
            return "\(SocketAddress.tcp(host: listenHost, port: listenPort))"
        }
        // Who listens on 0.0.0.0 is not reached by IPv6.
        let own = environment.network.addresses().filter { listenHost == "::" || !$0.contains(":") }
        guard own.count == 1 else {
            throw Failure(
                .invalid,
                own.isEmpty
                    ? "could not choose an IP address to advertise since this system has none that others reach"
                    : "could not choose an IP address to advertise since this system has multiple addresses: "
                        + own.joined(separator: ", "),
                try: own.isEmpty
                    ? "--advertise-addr; conclaved --listen [::]:\(listenPort) for a host with IPv6 alone"
                    : "--advertise-addr with one of them")
        }
        return "\(SocketAddress.tcp(host: own[0], port: listenPort))"
    }

    func found(_ wish: InitCluster, _ done: @escaping (Result<Reply, Failure>) -> Void) {
        guard case .outside = phase else { return done(.failure(obstacle)) }
        do throws(Failure) {
            let address = try advertised(wish.advertise)
            var generator = environment.makeGenerator()
            let (identity, keyring) = Joining.found(
                name: try nodeName(wish.name), address: address, at: environment.time.wallClock,
                from: &generator)
            try state.begin(identity, keyring)
            try enter(identity, keyring)
            currentManager?.foundingAvailability = wish.availability == .unspecified ? .active : wish.availability
            awaitCluster(until: environment.time.now + .seconds(10), done)
        } catch {
            stayOutside(error, done)
        }
    }

    /// The reply waits for the first command to be applied: only then is the cluster there.
    private func awaitCluster(until deadline: Moment, _ done: @escaping (Result<Reply, Failure>) -> Void) {
        guard let manager = currentManager else {
            return done(.failure(Failure(.unspecified, "the node stopped while the cluster began")))
        }
        if manager.store.cluster != nil, manager.leading != nil {
            do throws(Failure) {
                var joined = Joined()
                joined.nodeID = manager.identity.nodeID
                joined.role = .manager
                joined.workerToken = try manager.shownToken(.worker)
                var reply = Reply()
                reply.result = .joined(joined)
                done(.success(reply))
            } catch {
                done(.failure(error))
            }
            return
        }
        guard environment.time.now < deadline else {
            return done(.failure(Failure(.timedOut, "the cluster did not begin in time", try: "conclave status")))
        }
        environment.time.after(.milliseconds(5)) { [weak self] in self?.awaitCluster(until: deadline, done) }
    }

    /// Begins a cluster from the backup that follows on the same stream.
    func restore(
        _ wish: RestoreCluster, from port: Port, stream: UInt32, _ done: @escaping (Result<Reply, Failure>) -> Void
    ) {
        guard case .outside = phase else {
            var failure = obstacle
            if case .inside = phase {
                failure.why = "a backup is restored as a cluster of its own, on a node outside of any"
                failure.advice =
                    currentManager == nil
                    ? "conclave swarm leave, or another host"
                    : "another host. Or go on with what this manager has: \(recovery). \"conclave swarm leave --force\" "
                        + "erases it"
            }
            return done(.failure(failure))
        }
        do throws(Failure) {
            guard let key = wish.key, key.count == 32 else { throw Failure(.invalid, "a key of 32 bytes is needed") }
            let place = Restoring.Place(
                name: try nodeName(wish.name), address: try advertised(wish.advertise),
                availability: wish.availability == .unspecified ? .active : wish.availability, state: state.path)
            phase = .entering
            restoring = Restoring(key, place, from: port, stream: stream, environment: environment) {
                [weak self] outcome in self?.restored(outcome, done)
            }
        } catch {
            done(.failure(error))
        }
    }

    private func restored(_ outcome: Restoring.Outcome, _ done: @escaping (Result<Reply, Failure>) -> Void) {
        restoring = nil
        do throws(Failure) {
            let (identity, keyring) = try outcome.get()
            try state.begin(identity, keyring)
            try enter(identity, keyring)
            logger.info("the cluster was restored from a backup", ["cluster": identity.clusterID.description])
            awaitCluster(until: environment.time.now + .seconds(30), done)
        } catch {
            stayOutside(error, done)
        }
    }

    /// Whoever was told that it failed must not find the node in a cluster after its next start.
    private func stayOutside(_ failure: Failure, _ done: (Result<Reply, Failure>) -> Void) {
        phase = .outside
        try? state.discard()
        done(.failure(failure))
    }

    func join(_ wish: JoinCluster, _ done: @escaping (Result<Reply, Failure>) -> Void) {
        guard case .outside = phase else { return done(.failure(obstacle)) }
        do throws(Failure) {
            guard let text = wish.token else { throw Failure(.invalid, "a join token is needed", try: "--token") }
            let token: JoinSecret
            do throws(IdentityError) {
                token = try text.lend { (text) throws(IdentityError) in try JoinSecret(parsing: text) }
            } catch {
                throw Failure(.invalid, "invalid join token", why: "\(error)")
            }
            guard !wish.managers.isEmpty else {
                throw Failure(
                    .invalid, "the address of a manager is needed", try: "conclave swarm join --token … HOST:PORT")
            }
            let address = try advertised(wish.advertise)
            let name = try nodeName(wish.name)
            let parts = makeParts()
            // A row that the cluster has made for nothing would keep this name from the next attempt.
            try state.checkRoom(logBytes: token.role == .manager ? 2 * parts.logSizes.segmentBytes : 0)
            phase = .entering
            let joining = Joining(
                environment: environment, token: token, request: wish,
                name: name, address: address,
                description: NodeFacts.describe(
                    files: environment.files, runners: parts.runners, taskFiles: parts.taskFiles, version: version)
            ) { [weak self] outcome in self?.joined(outcome, token.role, done) }
            self.joining = joining
            joining.start()
        } catch {
            done(.failure(error))
        }
    }

    private func joined(
        _ outcome: Joining.Outcome, _ role: Role, _ done: @escaping (Result<Reply, Failure>) -> Void
    ) {
        joining = nil
        do throws(Failure) {
            let (identity, keyring) = try outcome.get()
            try state.begin(identity, keyring)
            try enter(identity, keyring)
            var joined = Joined()
            joined.nodeID = identity.nodeID
            joined.role = role
            var reply = Reply()
            reply.result = .joined(joined)
            done(.success(reply))
        } catch {
            stayOutside(error, done)
        }
    }

    func leave(_ wish: LeaveCluster, _ done: @escaping (Result<Reply, Failure>) -> Void) {
        if case .leaving = phase { return done(.failure(alreadyLeaving)) }
        guard case .inside(let node) = phase else {
            return done(.failure(Failure(.denied, "This node is not part of a swarm")))
        }
        guard let manager = node.manager else { return goOut(node, done) }
        guard manager.resignation == nil else {
            return done(.failure(Failure(.conflict, "This node is leaving its swarm already")))
        }
        if manager.isLast {
            guard wish.force else {
                return done(
                    .failure(attemptsToLeave("Removing the last manager erases all current state of the swarm.")))
            }
            return goOut(node, done)
        }
        manager.resign(within: wish.force ? Self.resignForced : Self.resign) { [weak self] failure in
            guard let self, case .inside(let node) = phase else { return }
            if let failure {
                guard wish.force else {
                    var refusal = failure
                    refusal.code = .conflict
                    refusal.message = "this manager can't leave in good order: \(failure.message)"
                    if failure.code == .unavailable {
                        refusal.why =
                            "too few managers answer; when they hear of it they may still let it go. Or they removed it already: then "
                            + "\"conclave swarm leave --force\" is right"
                        refusal.advice =
                            "again when more than half of the managers are online. Only if they are lost for good, go "
                            + "on with what this one has: \(recovery). \"conclave swarm leave --force\" erases it"
                    }
                    return done(.failure(refusal))
                }
                logger.warning("this node leaves while the others still count it", ["why": failure.message])
            }
            goOut(node, done)
        }
    }

    /// How long the others are asked to count this manager no more.
    private static let resign = Duration.seconds(10)
    private static let resignForced = Duration.seconds(3)

    private func attemptsToLeave(_ consequence: String) -> Failure {
        Failure(
            .conflict,
            "You are attempting to leave the swarm on a node that is participating as a manager. \(consequence) "
                + "Use `--force` to ignore this message.")
    }

    private func goOut(_ node: LocalNode, _ done: @escaping (Result<Reply, Failure>) -> Void) {
        phase = .leaving
        node.leave { [weak self] in
            guard let self else { return }
            phase = .outside
            do throws(SystemError) {
                try state.discard()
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
