import Bytes
import ClientAPI
import Dispatching
import Identity
import Model
import Raft
import Seams
import Store
import Wire

extension Manager {
    /// A manager that is to be forgotten must first count no more: its removal from the members is committed, then the
    /// request is looked at again. One that leads hands over before. `false`: nothing of that kind is to be done.
    func expel(_ reference: String, _ pending: Requests.Pending) -> Bool {
        guard let row = try? store.findNode(reference), row.member != .none, row.id != identity.nodeID || !isLast,
            member.consensus.configuration.contains(row.member), let leading
        else { return false }
        guard row.id != identity.nodeID else {
            member.transferLeadership(to: nil)
            requests.wait(pending)
            return true
        }
        leading.release(row.member) { [weak self] result in
            switch result {
            case .success:
                guard let self else { return }
                // From now on it is half done.
                pending.attempts += 1
                requests.wait(pending)
                requests.retry(self)
            case .failure(let failure) where failure.code == .unavailable || failure.code == .notLeader:
                if failure.code == .unavailable { pending.reason = failure }
                self?.requests.wait(pending)
            case .failure(let failure): pending.fail(failure)
            }
        }
        return true
    }

    /// Proposes what a request asks for. Once it is applied the verdict is the answer.
    func propose(_ command: Command, sealed: Bytes = Bytes(), _ pending: Requests.Pending) {
        var proposal = Proposal(of: pending.request)
        proposal.time = environment.time.wallClock
        proposal.command = command
        pending.attempts += 1
        if proposal.request != .none { requests.underWay[proposal.request] = pending }
        member.proposeEntry(proposal, sealed: sealed) { [weak self] result in
            self?.requests.underWay[proposal.request] = nil
            switch result {
            case .failure(let failure) where failure.code == .notLeader:
                if pending.isForwarded { pending.fail(failure) } else { self?.requests.wait(pending) }
            case .failure(let failure): pending.fail(failure)
            case .success(let applied): self?.answer(applied.outcome, at: applied.index, pending)
            }
        }
    }

    /// Answers a request whose command was applied, now or when it was asked before.
    func answer(_ outcome: Outcome, at index: Index, _ pending: Requests.Pending) {
        // A token is in no outcome, since these are remembered: it is read.
        if case .getJoinToken? = pending.request.operation, outcome.failure == nil {
            return answerRead(pending)
        }
        pending.answer(Reply(outcome, at: index))
    }

    /// Answers a request for objects from the store as it is now.
    func answerRead(_ pending: Requests.Pending) {
        if case .watchEvents(let watch)? = pending.request.operation { return watchers.begin(watch, pending, self) }
        if case .createBackup(let create)? = pending.request.operation { return sendBackup(create, pending) }
        do throws(Failure) {
            if case .getJoinToken(let get)? = pending.request.operation {
                var reply = Reply()
                reply.index = store.index
                reply.result = .token(try shownToken(get.role))
                return pending.answer(reply)
            }
            if pending.port?.isCongested == true { return requests.waitForRoom(pending) }
            let asked = pending.isForwarded ? pending.request.via : identity.nodeID
            requests.pass(try Gateway(store).readList(pending.request, observations(), asked: asked), to: pending, self)
        } catch {
            pending.fail(error)
        }
    }

    private func observations() -> Observations {
        var observed = Observations()
        observed.leader = leaderNode ?? .none
        if let leading {
            observed.tasks = leading.dispatcher.observed
            observed.held = leading.dispatcher.held
        }
        for (node, peer) in links.peers where peer.isOpen { observed.reachable.insert(node) }
        observed.reachable.insert(identity.nodeID)
        return observed
    }

    func shownToken(_ role: Role) throws(Failure) -> ShownToken {
        guard let row = store.cluster?.tokens.first(where: { $0.role == role }) else {
            throw Failure(.invalid, "there is no join token for that role")
        }
        guard let token = keys.joinToken(row.handle, in: store.cluster) else {
            throw Failure(
                .unavailable, "this manager has not received the cluster's keys yet", try: "again in a second")
        }
        var shown = ShownToken()
        shown.token = SecretBox(token.text())
        shown.address = identity.address
        shown.role = role
        return shown
    }

    func rotateToken(_ role: Role, _ pending: Requests.Pending) {
        do throws(Failure) {
            guard role == .worker || role == .manager else { throw Failure(.invalid, "unknown role") }
            var generator = environment.makeGenerator()
            let (_, row) = try keys.makeToken(role, from: &generator)
            var command = RotateToken()
            var bare = row
            bare.sealed = Bytes()
            command.token = bare
            propose(.rotateToken(command), sealed: row.sealed, pending)
        } catch {
            pending.fail(error)
        }
    }
}

extension Reply {
    /// The verdict of apply as an answer.
    init(_ outcome: Outcome, at applied: Index) {
        self.init()
        failure = outcome.failure
        index = outcome.revision == .zero ? applied : outcome.revision
        id = outcome.id
        version = outcome.version
    }
}
