import Admission
import Bytes
import ManagerState
import Meanings
import Model
import Reporting
import SharedRules
import Store
import Wire

// MARK: - At the leader

extension RequestTracker {
    mutating func leadRequest(_ asked: OpenRequest, _ view: some RequestView) {
        // The wait must leave the client time for an election before it, and for the answer.
        if TaskReports.areAwaited(by: asked.request, patience: asked.request.effectiveTimeout / 3, view) {
            return keepWaiting(asked, because: .statesAreUnknown)
        }
        switch asked.request.operation {
        case .getStatus(let get):
            if get.checksImages, isOfAdministrator(asked.request, view) { effects.append(.checkImages) }
            confirmLeader(for: asked, then: .showStatus)
        case .previewChange: leadChange(asked, view)
        case _ where !asked.request.isChange && asked.request.route == .leader: confirmLeader(for: asked, then: .read)
        default: leadChange(asked, view)
        }
    }

    private func isOfAdministrator(_ request: Request, _ view: some RequestView) -> Bool {
        do throws(Failure) {
            return try Rights.of(request.actor, in: view.store, at: view.store.time) == nil
        } catch {
            return false
        }
    }

    private mutating func leadChange(_ asked: OpenRequest, _ view: some RequestView) {
        var asked = asked
        var rights = Rights?.none
        asked.decidedAt = view.store.index
        do throws(Failure) { rights = try admitUser(of: &asked, view) } catch {
            return confirmLeader(for: asked, then: .refuse(error))
        }
        if case .previewChange? = asked.request.operation { return planCommand(asked, by: rights, view) }
        // This comes first: a request that was executed before would now be refused because of its own change (S5).
        if answerFromMemory(asked, view) { return }
        guard !proposedIDs.contains(asked.request.id) else {
            // The first attempt is in the log and not yet applied, so no answer would be true yet.
            asked.attempts += 1
            return keepWaiting(asked)
        }
        switch asked.request.operation {
        case .getJoinToken(let get):
            guard get.role == .worker || get.role == .manager else {
                return failRequest(asked, Failure(.invalid, "unknown role"))
            }
            keepRequest(asked, as: .makingToken)
            effects.append(.makeToken(asked.number, get.role))
        case .leaveCluster: demoteAsker(asked, view)
        case .deleteNode(let delete) where delete.force: forceRemoval(of: delete.reference, asked, view)
        case .logIn(let login): logIn(login, asked, view)
        default: planCommand(asked, by: rights, view)
        }
    }

    private mutating func planCommand(_ asked: OpenRequest, by rights: Rights? = nil, _ view: some RequestView) {
        do throws(Failure) {
            var plan = try RequestPlanner(view.store).plan(asked.request, generator: &generator)
            plan.command = try LabelAdmission(view.store).admitCommand(plan.command)
            plan.command = try JobAdmission(view.store, zones: view.zones, at: view.wallClock).admitCommand(
                plan.command)
            if let rights, try !isPermitted(plan, of: asked, by: rights) {
                return appendCommand(plan.command, for: asked, view)
            }
            try RoleAdmission(view.store).checkCommand(plan.command, hasValue: plan.needsSealing)
            plan.command = try RotationAdmission(view.store, zones: view.zones, at: view.wallClock)
                .admitCommand(plan.command, absence: view.absence)
            if case .updateNode(let update) = plan.command, update.role == .worker,
                let row = view.store.node(update.id), view.members.contains(row.member),
                // The store refuses another revision, which must not cost the manager its vote.
                update.expected == row.meta?.specRevision
            {
                guard view.members.voters != [row.member] else { throw Self.lastManagerRefusal }
                return removeMember(of: row, for: asked, then: plan.command, view)
            }
            guard plan.needsSealing else { return proposeCommand(plan.command, for: asked, view) }
            keepRequest(asked, as: .sealing(plan.command, plan.secret))
            effects.append(.seal(asked.number, plan))
        } catch {
            // A leader that is cut off does not know what its successor has committed since.
            confirmLeader(for: asked, then: .refuse(error))
        }
    }

    mutating func valueSealed(_ number: Number, _ sealed: Sealed, _ view: some RequestView) {
        guard let asked = takeRequest(number), case .sealing(let command, let secret) = asked.state else { return }
        switch sealed {
        // The payload key was rotated while the value was being sealed, and the old one may soon be gone (K3).
        case .envelope(let envelope)
        where ![0, view.store.cluster?.payloadEpoch].contains(ValueEnvelope.epoch(of: envelope)):
            keepWaiting(asked)
        case .envelope(let envelope): proposeCommand(command, sealed: envelope, for: asked, view)
        case .noKeys: keepWaiting(asked)
        case .refused(let failure): confirmLeader(for: asked, then: .refuse(failure))
        case .outdated(let version):
            let name = view.store.secret(secret)?.name ?? ""
            let failure = Failure(
                .conflict, "secret \(name) is newer than its file",
                why: "the file has the value of version \(version), which has since been replaced",
                try: "the newest value in the file; or to roll back: conclave secret rollback \(name)@\(version), "
                    + "or deploy with --force")
            confirmLeader(for: asked, then: .refuse(failure))
        }
    }

    mutating func tokenMade(_ number: Number, _ made: Result<JoinToken, Failure>, _ view: some RequestView) {
        guard let asked = takeRequest(number) else { return }
        switch made {
        case .failure(let failure): failRequest(asked, failure)
        case .success(var token):
            // The envelope travels beside the command, where no compressor sees it (L4).
            let sealed = token.sealed
            token.sealed = Bytes()
            if case .getJoinToken(let get)? = asked.request.operation, get.isLimited {
                token.limited = true
                token.approve = get.approve
                token.uses = get.uses == 0 ? nil : get.uses
                if get.expiresMilliseconds > 0 {
                    token.expires = view.wallClock.adding(milliseconds: get.expiresMilliseconds)
                }
            }
            proposeCommand(.rotateToken(RotateToken { $0.token = token }), sealed: sealed, for: asked, view)
        }
    }

    mutating func proposeCommand(
        _ command: Command, sealed: Bytes = Bytes(), for asked: OpenRequest, _ view: some RequestView
    ) {
        do throws(Failure) {
            try HarmAdmission.checkHarmless(command, sealed: sealed, at: view.wallClock, view.store)
            try VariableAdmission(view.store, open: view.openValue)
                .admitCommand(command, sealed: sealed, at: view.wallClock)
        } catch {
            return confirmLeader(for: asked, then: .refuse(error))
        }
        if case .previewChange? = asked.request.operation {
            let proposal = Proposal(command, for: asked.request, at: view.wallClock)
            return confirmLeader(for: asked, then: .preview(proposal, sealed: sealed))
        }
        appendCommand(command, sealed: sealed, for: asked, view)
    }

    private mutating func appendCommand(
        _ command: Command, sealed: Bytes = Bytes(), for asked: OpenRequest, _ view: some RequestView
    ) {
        var asked = asked
        asked.attempts += 1
        if asked.request.id != .none { proposedIDs.insert(asked.request.id) }
        keepRequest(asked, as: .proposed)
        effects.append(
            .propose(asked.number, Proposal(command, for: asked.request, at: view.wallClock), sealed: sealed))
    }

    mutating func proposalEnded(_ number: Number, _ result: Result<Applied, Failure>, _ view: some RequestView) {
        guard let asked = takeRequest(number) else { return }
        proposedIDs.remove(asked.request.id)
        guard asked.isProposed else { return }
        switch result {
        case .success(let applied):
            answerWithOutcome(asked, applied.outcome, after: applied.changes, at: applied.index, view)
        case .failure(let failure) where failure.code == .notLeader && !asked.isForwarded: keepWaiting(asked)
        case .failure(let failure) where failure.code == .unavailable: failRequest(asked, failure.namingFullDisks(view))
        case .failure(let failure): failRequest(asked, failure)
        }
    }

    /// Repeats the first answer to a request that was executed before; `false`: it was not.
    private mutating func answerFromMemory(_ asked: OpenRequest, _ view: some RequestView) -> Bool {
        let store = view.store
        guard let outcome = RequestPlanner(store).rememberedOutcome(asked.request) else { return false }
        answerWithOutcome(asked, outcome, at: store.index, view)
        return true
    }

    private mutating func answerWithOutcome(
        _ asked: OpenRequest, _ outcome: Outcome, after changes: [Change]? = nil, at index: Index,
        _ view: some RequestView
    ) {
        // Outcomes are remembered, so none holds a token: the token is read from the store.
        if case .getJoinToken(let get)? = asked.request.operation, outcome.failure == nil {
            guard get.isLimited, outcome.id.count == Handle.byteCount else {
                return showStandingToken(get.role, asked, view)
            }
            let handle = unsafe outcome.id.withUnsafeBytes { unsafe Handle(bytes: $0) }
            return effects.append(.showToken(handle, to: asked.replyTo))
        }
        var reply = Reply {
            $0.failure = outcome.failure
            $0.index = outcome.revision == .zero ? index : outcome.revision
            $0.id = outcome.id
            $0.version = outcome.version
            $0.rolloutID = outcome.rolloutID
            $0.unchanged = outcome.unchanged
        }
        if outcome.rolloutID != .none {
            reply.triesSeed = view.store.rollouts[outcome.rolloutID]?.spec?.triesSeeds == true
        }
        if let changes, outcome.failure == nil { addRemarks(on: changes, of: asked.request, to: &reply, view) }
        answerRequest(asked, reply)
    }

    /// Adds the warnings about a successful request's changes to its reply.
    private func addRemarks(on changes: [Change], of request: Request, to reply: inout Reply, _ view: some RequestView)
    {
        let store = view.store
        let caveats = Caveats(view.store, open: view.openValue)
        do throws(Failure) {
            let whole = caveats.text(of: changes)
            let rights = whole.isEmpty ? nil : try Rights.of(request.actor, in: store, at: store.time)
            reply.warning = rights.map { caveats.text(of: $0.shown(of: changes)) } ?? whole
        } catch {
            // An administrator has removed their own user.
        }
        switch request.operation {
        case .rollBackStack(let rollback): reply.warning += "\n" + caveats.text(afterRollbackOf: rollback.stack)
        // The caveats about the services' specs are no news.
        case .steerStack: reply.warning = ""
        case .changeUser(let change):
            reply.warning = caveats.text(after: change)
            reply.result = .readers(Readers.added(at: store.time, in: store))
        case .changeAllowances(let change):
            reply.warning = caveats.text(after: change)
            reply.result = .readers(Readers.added(at: store.time, in: store))
        default: break
        }
    }
}

// MARK: - Reading what is committed

extension RequestTracker {
    mutating func confirmLeader(for asked: OpenRequest, then sequel: OpenRequest.Sequel) {
        keepRequest(asked, as: .confirming(then: sequel))
        effects.append(.confirm(asked.number))
    }

    mutating func readConfirmed(_ number: Number, _ isCurrent: Bool, _ view: some RequestView) {
        guard var asked = takeRequest(number), case .confirming(let sequel) = asked.state else { return }
        guard isCurrent else { return keepWaiting(asked) }
        let wasConfirmed = exchange(&asked.isConfirmed, with: true)
        // The store is current now, but a verdict from before it moved may be one that a deposed leader has reached.
        if !wasConfirmed, let index = asked.decidedAt, index != view.store.index { return retryRequest(asked, view) }
        switch sequel {
        case .read: answerFromStore(asked, view)
        case .showStatus:
            // The manager of the user's connection cuts the status, after it has added its own part.
            do throws(Failure) { _ = try admitUser(of: &asked, view) } catch {
                return refuseRequest(asked, error, view)
            }
            let reply = Reply {
                $0.index = view.store.index
                $0.result = .status(view.clusterStatus)
            }
            answerRequest(asked, reply)
        case .preview(let proposal, let sealed): effects.append(.preview(proposal, sealed: sealed, to: asked.replyTo))
        case .succeed: answerRequest(asked, Reply())
        // The same request may have been asked twice, and executed meanwhile.
        case .refuse(let failure):
            if failure.code == .denied || !answerFromMemory(asked, view) { refuseRequest(asked, failure, view) }
        }
    }
}

// MARK: - Managers that leave or are removed

extension RequestTracker {
    private static let lastManagerRefusal = Failure(
        .conflict, "attempting to demote the last manager of the swarm",
        why: "no other manager has a vote", try: "conclave node promote for another node first")

    /// Takes away the vote of the manager that asks, then its role.
    private mutating func demoteAsker(_ asked: OpenRequest, _ view: some RequestView) {
        guard let row = view.store.node(asked.asker(view)), row.role == .manager else {
            return confirmLeader(for: asked, then: .succeed)
        }
        var update = UpdateNode()
        update.id = row.id
        update.role = .worker
        update.spec = row.spec ?? NodeSpec()
        update.spec?.role = .worker
        guard view.members.contains(row.member) || row.id == view.identity.nodeID else {
            return proposeCommand(.updateNode(update), for: asked, view)
        }
        removeMember(of: row, for: asked, then: .updateNode(update), view)
    }

    /// Removes a node by force. A manager's vote goes first; then the request is served again.
    private mutating func forceRemoval(of reference: String, _ asked: OpenRequest, _ view: some RequestView) {
        guard let row = try? view.store.findNode(reference), row.member != .none else {
            return planCommand(asked, view)
        }
        if row.id == asked.asker(view) {
            let failure = Failure(
                .conflict, "node \(view.store.shownName(row)) is handling this request and can't remove itself",
                try: view.isLastManager
                    ? "join another manager first: removing the last one destroys the cluster"
                    : "conclave swarm leave, or ask another manager")
            return failRequest(asked, failure)
        }
        let isOnlyVoter = row.id == view.identity.nodeID && view.isLastManager
        guard view.members.contains(row.member), !isOnlyVoter else { return planCommand(asked, view) }
        removeMember(of: row, for: asked, then: nil, view)
    }

    private mutating func removeMember(
        of row: Node, for asked: OpenRequest, then command: Command?, _ view: some RequestView
    ) {
        guard row.id != view.identity.nodeID else {
            // The leader hands over, and its successor serves the request.
            keepWaiting(asked)
            return effects.append(.transferLeadership)
        }
        keepRequest(asked, as: .removingMember(then: command))
        effects.append(.removeMember(asked.number, row.member))
    }

    mutating func memberRemoved(_ number: Number, _ failure: Failure?, _ view: some RequestView) {
        guard var asked = takeRequest(number), case .removingMember(let command) = asked.state else { return }
        switch (failure, command) {
        case (let failure?, _) where failure.code == .unavailable: keepWaiting(asked, because: failure)
        case (let failure?, _) where failure.code == .notLeader: keepWaiting(asked)
        case (let failure?, _): failRequest(asked, failure.namingMissing(view))
        // A demotion is completed even after the deadline: a manager without a vote hears from no leader, and can't ask
        // again.
        case (nil, let command?) where view.now < asked.deadline || !asked.request.isLeaving:
            proposeCommand(command, for: asked, view)
        // Its request to leave has timed out, so the manager keeps its role and is made a member again.
        case (nil, _?): keepWaiting(asked)
        case (nil, nil):
            // The removal is half done now, so a timeout must report an unknown outcome.
            asked.attempts += 1
            retryRequest(asked, view)
        }
    }
}
