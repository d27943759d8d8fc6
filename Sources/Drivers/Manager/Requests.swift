import Bytes
import ClientAPI
import Dispatching
import Identity
import Link
import Model
import Primitives
import Raft
import Seams
import Segments
import Store
import Wire

/// Requests under way at one manager: from clients of its socket, and forwarded by other managers.
///
/// A request that finds no leader, or loses it, is tried again with the same ID until its time is over: the store
/// executes an ID once.
///
/// An object, since consensus may answer a request while it is being taken.
final class Requests {
    /// One request and where its answer goes.
    final class Pending {
        var request: Request
        weak var port: Port?
        let stream: UInt32
        /// Each page of a list has the whole time anew.
        var deadline: Moment
        /// Whether another manager sent it on.
        let isForwarded: Bool
        /// How often a leader, or this manager as one, was given it: then it may have been carried out.
        var attempts = 0
        /// Why it waits, if it is not for a leader.
        var reason: Failure?
        /// Whether this manager filled in what the client had seen.
        var isKnownOwn = false
        var isDone = false

        init(_ request: Request, _ port: Port, _ stream: UInt32, deadline: Moment, isForwarded: Bool) {
            self.request = request
            self.port = port
            self.stream = stream
            self.deadline = deadline
            self.isForwarded = isForwarded
        }

        /// Whether another manager's answer says nothing of what became of it: that one does not lead, or can't take it
        /// now, though a leader before it may have carried it out. What was decided in the log has an index.
        func isOpen(after reply: Reply) -> Bool {
            switch reply.failure?.code {
            case .notLeader?: true
            case .unavailable?: attempts > 1 && request.isChange && reply.index == .zero
            default: false
            }
        }

        func answer(_ reply: Reply) {
            guard !isDone else { return }
            isDone = true
            guard let port, port.isOpen else { return }
            let body = reply.wireBody
            guard body.count <= Limits.messageBytes else { return sendTooLarge(body.count, port) }
            port.sendFrame(.reply, stream: stream, flags: [.end, .response], body)
        }

        /// Who asked for more than fits can ask for less.
        private func sendTooLarge(_ bytes: Int, _ port: Port) {
            var reply = Reply()
            reply.failure = Failure(
                .invalid, "the answer has \(bytes) bytes; the limit is \(Limits.messageBytes)",
                try: "ask for less: by name, or with --filter")
            port.sendFrame(.reply, stream: stream, flags: [.end, .response], reply.wireBody)
        }

        func fail(_ failure: Failure) {
            var reply = Reply()
            reply.failure = failure.bounded
            answer(reply)
        }
    }

    /// A command whose value is to be sealed before it can be proposed.
    private struct Unsealed {
        var value: SecretBox
        var secret: SecretID
        /// A value that this envelope holds already is not sealed again.
        var current: Bytes?
        /// A value that one of these has is refused: it is out of date.
        var older: [SecretVersion]
        var command: Command
        var pending: Pending
    }

    /// A value that a secret had, and has no more.
    private struct OldValue: Error {
        var version: UInt64
    }

    private struct Key: Hashable, Comparable {
        var port: UInt64
        var stream: UInt32

        static func < (left: Key, right: Key) -> Bool { (left.port, left.stream) < (right.port, right.stream) }
    }

    /// What another manager was asked, and which one.
    private struct Forwarded {
        let pending: Pending
        let leader: NodeID
    }

    private var forwarded: [Key: Forwarded] = [:]
    private var waiting: [Pending] = []
    private var unsealed: [Unsealed] = []
    /// Requests that this manager proposed, and of which it does not know yet what became.
    var underWay: [RequestID: Pending] = [:]

    /// Requests that wait or are forwarded, of all connections together; one more is answered `busy`. A single
    /// connection's are bounded by its multiplexer.
    static let mostInFlight = 4096
    static let defaultTimeout = Duration.seconds(30)
    /// Values sealed in one job are about this many bytes: some 50 us of work, so that larger ones share the pool.
    static let sealedTogetherBytes = 32 * 1024
    /// A forwarded request gives up quickly: the manager that forwarded it tries again.
    static let forwardedTimeout = Duration.seconds(2)
}

extension Reply {
    /// The encoded reply; one with a token in it leaves no second copy behind.
    var wireBody: Bytes {
        guard case .token = result else { return encoded() }
        return encodedForWiping()
    }
}

extension Requests {
    /// Another manager sent a request on.
    func receive(_ message: FramedMessage, from port: Port, _ manager: Manager) {
        // The frame may hold a value in the clear.
        let decoded = try? Request.decode(wiping: message.body)
        guard let request = decoded else {
            return refuse(Failure(.invalid, "the request is malformed"), port, message.stream)
        }
        // Whose vote was taken away is a worker by its row, and asks whether it may go.
        var isLeaving = false
        if case .leaveCluster? = request.operation { isLeaving = true }
        guard port.role == .manager || isLeaving else {
            return refuse(Failure(.denied, "only a manager may make that request"), port, message.stream)
        }
        take(request, from: port, stream: message.stream, manager)
    }

    /// A request to be answered on `stream` of `port`, which is the control socket's or another manager's.
    func take(_ request: Request, from port: Port, stream: UInt32, _ manager: Manager) {
        var request = request
        guard waiting.count + forwarded.count < Self.mostInFlight else {
            return refuse(Self.busy, port, stream)
        }
        let isForwarded = port.node != .none
        let isKnownOwn = !isForwarded && request.known == .zero
        if isForwarded {
            request.via = port.node
            guard request.digest.count <= ManagerKeys.digestBytes else {
                return refuse(Failure(.invalid, "the request's digest is too long"), port, stream)
            }
            // A manager that has just joined has not the cluster's keys yet. The next to pass this request on may.
            if request.digest.isEmpty { request.digest = manager.keys.digest(of: request) }
        } else {
            var actor = Actor()
            actor.kind = .local
            if let credentials = (port as? Peer)?.credentials {
                actor.uid = credentials.uid
                actor.gid = credentials.gid
            }
            actor.host = manager.ownRow.map(manager.store.shownName) ?? manager.identity.name
            request.actor = actor
            request.via = .none
            request.page = request.isChange ? .none : .first
            // By its ID it is executed once, also when this manager has to ask a second leader.
            if request.isChange, request.id == .none {
                var generator = manager.environment.makeGenerator()
                request.id = RequestID(random: &generator)
            }
            request.digest = manager.keys.digest(of: request)
            // Whoever has seen nothing yet asks now, for the first time: later, when requests of this time are
            // forgotten, the ID would be too old.
            if isKnownOwn { request.known = manager.store.index }
        }
        let timeout = isForwarded ? Self.forwardedTimeout : Self.timeout(of: request)
        let pending = Pending(
            request, port, stream, deadline: manager.environment.time.now + timeout, isForwarded: isForwarded)
        pending.isKnownOwn = isKnownOwn
        serve(pending, manager)
    }

    static func timeout(of request: Request) -> Duration {
        request.timeoutMilliseconds == 0 ? defaultTimeout : .milliseconds(min(request.timeoutMilliseconds, 600_000))
    }

    /// Answers with a reply that may be one page of several: then the client's own manager asks for the next one.
    func pass(_ reply: Reply, to pending: Pending, _ manager: Manager) {
        guard reply.nextPage != .none, !pending.isForwarded, reply.encodedSize <= Limits.messageBytes else {
            return pending.answer(reply)
        }
        guard !pending.isDone, let port = pending.port, port.isOpen else { return }
        port.sendFrame(.reply, stream: pending.stream, flags: .response, reply.encoded())
        pending.request.page = reply.nextPage
        pending.deadline = manager.environment.time.now + Self.timeout(of: pending.request)
        wait(pending)
        // In a later turn of the loop, so that consensus is served between two pages.
        manager.environment.time.after(.milliseconds(1)) { [weak manager] in
            if let manager { manager.requests.retry(manager) }
        }
    }

    /// Answers what is not even looked at.
    private func refuse(_ failure: Failure, _ port: Port, _ stream: UInt32) {
        var reply = Reply()
        reply.failure = failure
        port.sendFrame(.reply, stream: stream, flags: [.end, .response], reply.encoded())
    }

    private func serve(_ pending: Pending, _ manager: Manager) {
        guard !pending.isDone, pending.port?.isOpen == true else { return }
        if pending.request.page > .first, !pending.isForwarded, pending.port?.isFull == true {
            pending.reason = Failure(
                .timedOut, "the client did not read the pages of the list in time", try: "a longer --timeout")
            return wait(pending)
        }
        pending.reason = nil
        let now = manager.environment.time.now
        switch Gateway.place(of: pending.request) {
        case .here, .leader:
            if manager.leading != nil { return lead(pending, manager) }
            if pending.isForwarded {
                // One hop only: the manager that forwarded it looks for the leader itself.
                return pending.fail(Failure(.notLeader, "this manager is not the leader"))
            }
            if let leader = manager.leaderNode, leader != manager.identity.nodeID,
                let peer = manager.links.peers[leader], peer.isOpen
            {
                return peer.isCongested ? waitForRoom(pending) : forward(pending, to: peer)
            }
            if case .leaveCluster? = pending.request.operation, let peer = manager.anyManager {
                return forward(pending, to: peer)
            }
        case .anyManager:
            if pending.request.stale { return manager.answerRead(pending) }
            if manager.leading != nil || manager.leaderNode != nil {
                return manager.member.readIndex { result in
                    switch result {
                    case .success: manager.answerRead(pending)
                    case .failure: manager.requests.wait(pending)
                    }
                }
            }
        }
        if now >= pending.deadline { return giveUp(pending, manager) }
        wait(pending)
    }

    func wait(_ pending: Pending) {
        waiting.append(pending)
    }

    func waitForRoom(_ pending: Pending) {
        pending.reason = Self.busy
        wait(pending)
    }

    private static let busy = Failure(.unavailable, "the manager is busy", try: "again in a second")

    private func giveUp(_ pending: Pending, _ manager: Manager) {
        // Who sent it on asks again until its own time is over.
        if pending.isForwarded { return pending.fail(Failure(.notLeader, "this manager could not answer in time")) }
        end(pending, pending.reason ?? (manager.isLed ? Self.leaderWaits : Self.noLeader))
    }

    private static let noLeader = Failure(
        .unavailable, "The swarm does not have a leader", why: "It's possible that too few managers are online.",
        try: "make sure more than half of the managers are online: conclave status")
    private static let leaderWaits = Failure(
        .unavailable, "The swarm's leader is not ready",
        why: "it waits for a manager that is catching up, or whose disk is slow",
        try: "a longer --timeout, or bring another manager back")

    /// Ends a request for which no answer came: whatever a leader was given may have been done.
    private func end(_ pending: Pending, _ failure: Failure) {
        var isLeaving = false
        // A manager that stays is brought in again, whatever became of its request.
        if case .leaveCluster? = pending.request.operation { isLeaving = true }
        guard pending.attempts > 0, pending.request.isChange, !isLeaving else { return pending.fail(failure) }
        pending.fail(Self.unknown(why: "the leader did not answer in time"))
    }

    private static func unknown(why: String) -> Failure {
        Failure(
            .unknownOutcome, "it is not known whether this was done", why: why,
            try: "check the current state before you retry")
    }

    /// Answers clients whose time is over while their entry waits for disks. A forwarder does that for its own clients.
    private func expireProposed(at now: Moment, _ manager: Manager) {
        let late = underWay.values.filter { !$0.isDone && !$0.isForwarded && now >= $0.deadline }
        let cause =
            manager.member.consensus.hasRoom ? "too few managers have stored it so far" : "the leader's disk is full"
        for pending in late.sorted(by: { $0.request.id < $1.request.id }) {
            pending.fail(Self.unknown(why: "\(cause); the change may still be made later"))
        }
    }

    /// Looks again at what waited for a leader, or waits for its answer.
    func retry(_ manager: Manager) {
        let now = manager.environment.time.now
        takeBack { _, forwarded in now >= forwarded.pending.deadline }
        expireProposed(at: now, manager)
        guard !waiting.isEmpty else { return }
        let all = waiting
        waiting = []
        for pending in all {
            if now >= pending.deadline { giveUp(pending, manager) } else { serve(pending, manager) }
        }
    }

    func failAll(_ failure: Failure) {
        let all = waiting + forwarded.keys.sorted().compactMap { forwarded[$0]?.pending }
        waiting = []
        forwarded = [:]
        for pending in all { end(pending, failure) }
    }
}

// MARK: - Forwarding

extension Requests {
    private func forward(_ pending: Pending, to peer: Peer) {
        let body = pending.request.encodedForWiping()
        guard body.count <= Limits.messageBytes else {
            // With what this manager has added to it.
            body.wipe()
            return pending.fail(Failure(.invalid, "the request is too large (\(body.count) bytes)"))
        }
        let stream = peer.openStream()
        pending.attempts += 1
        forwarded[Key(port: peer.number, stream: stream)] = Forwarded(pending: pending, leader: peer.node)
        peer.sendFrame(.request, stream: stream, flags: .end, body)
    }

    func received(_ message: FramedMessage, from port: Port, _ manager: Manager) {
        let key = Key(port: port.number, stream: message.stream)
        guard let pending = forwarded[key]?.pending, let reply = try? Reply.decode(wiping: message.body, elements: .max)
        else { return }
        if message.isLast { forwarded[key] = nil }
        if pending.isOpen(after: reply) { return wait(pending) }
        if reply.failure?.code == .unknownOutcome, pending.isKnownOwn, pending.attempts == 1 {
            // Asked for the first time, it was never carried out: this manager is just so far behind.
            pending.isKnownOwn = false
            pending.request.known = reply.index
            return wait(pending)
        }
        var own = reply
        if case .status(let status)? = reply.result { own.result = .status(manager.overlay(status)) }
        pass(own, to: pending, manager)
    }

    /// What was asked of a peer that is gone is asked again: the same ID is executed once.
    func closed(_ port: Port, _ manager: Manager) {
        takeBack { key, _ in key.port == port.number }
    }

    /// Another manager leads, or none is known to: a leader that is stopped or cut off keeps its channel, and would
    /// never answer.
    func changed(leader: NodeID) {
        takeBack { _, forwarded in forwarded.leader != leader }
    }

    private func takeBack(_ isLost: (Key, Forwarded) -> Bool) {
        for key in forwarded.filter({ isLost($0.key, $0.value) }).keys.sorted() {
            if let lost = forwarded.removeValue(forKey: key) { wait(lost.pending) }
        }
    }
}

// MARK: - Leading

extension Requests {
    private func lead(_ pending: Pending, _ manager: Manager) {
        switch pending.request.operation {
        case .getStatus:
            return manager.member.readIndex { result in
                guard case .success = result else { return manager.requests.wait(pending) }
                var reply = Reply()
                reply.index = manager.store.index
                reply.result = .status(manager.overlay(manager.clusterStatus()))
                pending.answer(reply)
            }
        case .listNodes, .listSecrets, .listConfigs, .listServices, .listTasks:
            return manager.member.readIndex { result in
                guard case .success = result else { return manager.requests.wait(pending) }
                manager.answerRead(pending)
            }
        default: break
        }
        // First of all: what the request itself changed when it was asked before would refuse it now (S5).
        if answerAgain(pending, manager) { return }
        // Asked again while it is in the log and not yet applied: nothing that could be said of it now would be true.
        if underWay[pending.request.id] != nil {
            pending.attempts += 1
            return wait(pending)
        }
        switch pending.request.operation {
        case .getJoinToken(let get): return manager.rotateToken(get.role, pending)
        case .leaveCluster:
            return manager.release(pending.isForwarded ? pending.request.via : manager.identity.nodeID, pending)
        case .deleteNode(let delete) where delete.force:
            let asking = pending.isForwarded ? pending.request.via : manager.identity.nodeID
            if let row = try? manager.store.findNode(delete.reference), row.id == asking, row.member != .none {
                return pending.fail(
                    Failure(
                        .conflict,
                        "node \(manager.store.shownName(row)) is handling this request and can't remove itself",
                        try: manager.isLast
                            ? "join another manager first: removing the last one destroys the cluster"
                            : "conclave swarm leave, or ask another manager"))
            }
            if manager.expel(delete.reference, pending) { return }
        default: break
        }
        do throws(Failure) {
            var generator = manager.environment.makeGenerator()
            let plan = try Gateway(manager.store).plan(pending.request, generator: &generator)
            guard let value = plan.value else { return manager.propose(plan.command, pending) }
            unsealed.append(
                Unsealed(
                    value: value, secret: plan.secret, current: plan.current, older: plan.older, command: plan.command,
                    pending: pending))
            guard unsealed.count == 1 else { return }
            manager.environment.time.atEndOfTurn { [weak manager] in
                if let manager { manager.requests.seal(manager) }
            }
        } catch {
            refuse(pending, error, manager)
        }
    }

    /// Gives the first answer to a request that was executed before; `false`: it was not.
    private func answerAgain(_ pending: Pending, _ manager: Manager) -> Bool {
        guard let outcome = Gateway(manager.store).rememberedOutcome(pending.request) else { return false }
        manager.answer(outcome, at: manager.store.index, pending)
        return true
    }

    /// Refuses what can't be planned, once it is certain that this manager still led when it looked: one that was cut
    /// off does not know what another leader has committed since.
    private func refuse(_ pending: Pending, _ failure: Failure, _ manager: Manager) {
        manager.member.readIndex { [self] result in
            guard case .success = result else { return wait(pending) }
            // Asked twice, and executed meanwhile.
            if !answerAgain(pending, manager) { pending.fail(failure) }
        }
    }

    /// Seals the values of this turn off the loop, several in one job: handing over one by one costs more than
    /// sealing, and the commands of a job reach the log together.
    private func seal(_ manager: Manager) {
        let all = unsealed
        unsealed = []
        guard let sealer = manager.keys.sealer else {
            for each in all { wait(each.pending) }
            return
        }
        var rest = all[...]
        while !rest.isEmpty {
            var (count, bytes) = (0, 0)
            for each in rest {
                count += 1
                bytes += each.value.count
                if bytes >= Self.sealedTogetherBytes { break }
            }
            let part = Array(rest.prefix(count))
            rest = rest.dropFirst(count)
            let values = part.map { ($0.value, $0.secret, $0.current, $0.older) }
            let generator = manager.environment.makeGenerator()
            // The values are of no more use to the requests: the envelopes are what the log gets.
            manager.environment.work.job(
                {
                    var generator = generator
                    return values.map { value, secret, current, older in
                        if let old = sealer.outdatedVersion(of: value, secret, among: older, but: current) {
                            return Result<Bytes, OldValue>.failure(OldValue(version: old))
                        }
                        return .success(sealer.sealValue(value, secret, unless: current, from: &generator))
                    }
                },
                done: { sealed in
                    for (each, sealed) in zip(part, sealed) {
                        do throws(OldValue) {
                            manager.propose(each.command, sealed: try sealed.get(), each.pending)
                        } catch {
                            let name = manager.store.secret(each.secret)?.name ?? ""
                            let failure = Failure(
                                .conflict, "secret \(name) is newer than its file",
                                why:
                                    "the file has the value of version \(error.version), which has since been replaced",
                                try: "the newest value in the file; or to go back: conclave secret update \(name) FILE")
                            manager.requests.refuse(each.pending, failure, manager)
                        }
                    }
                })
        }
    }
}
