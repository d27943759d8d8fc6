import Applying
import Bytes
import ClientAPI
import Cryptography
import Identity
import KeyManagement
import Meanings
import Membership
import Model
import Planning
import Platform
import Raft
import Reporting
import Sealing
import SharedRules
import Store
import Transport
import Wire

// MARK: - Requests

extension Manager {
    /// Takes a request from a client or another node; the answer goes to `stream` of `channelEnd`.
    package func receiveRequest(_ request: Request, on stream: UInt32, from channelEnd: ChannelEnd) {
        registerChannelEnd(channelEnd)
        let address = channelEnd.streamAddress(stream)
        let origin = channelEnd.origin(for: request.caller)
        guard request.isDiscovery, let node = origin.node, (try? origin.authorize(request.permission)) != nil else {
            return stepRequests(.asked(request, on: address, by: origin))
        }
        guard let leadership else { return channelEnd.sendReply(Reply(failure: .discoveryHasNoLeader), stream: stream) }
        leadership.stepDiscovery(.asked(request, on: address, by: node))
    }

    /// Makes a request of the daemon itself, which is served like a client's.
    ///
    /// - Parameter done: called once, on the loop, with the refusal or `nil`.
    package func submitRequest(_ operation: Operation, within limit: Duration, done: @escaping (Failure?) -> Void) {
        let (near, far) = LocalChannelEnd.pair(environment, node: .none, address: identity.address)
        near.onMessage = { [unowned near] message in
            near.closeChannel(nil)
            done((try? Reply.decode(message.body))?.failure)
        }
        // This handler also keeps `near` alive for as long as `far` is registered.
        far.onClosed = { [weak self, unowned far] in withExtendedLifetime(near) { self?.channelEndClosed(far) } }
        let request = Request {
            $0.operation = operation
            $0.timeoutMilliseconds = limit.milliseconds
        }
        registerChannelEnd(far)
        stepRequests(.asked(request, on: far.streamAddress(near.openStream()), by: .daemon))
    }

    func stepRequests(_ event: RequestTracker.Event) {
        requestEffects.runEffects(requests.step(event, self), by: carryOut)
    }

    private func carryOut(_ effect: RequestTracker.Effect) {
        switch effect {
        case .reply(let reply, let stream, let isLast): sendReply(reply, to: stream, isLast: isLast)
        case .forward(let number, let request, let channel):
            let channelEnd = channelEnds[channel]
            let stream = StreamAddress(channel: channel, stream: channelEnd?.openStream() ?? 0)
            stepRequests(.forwarded(number, on: stream))
            channelEnd?.sendFrame(.request, stream: stream.stream, flags: .end, request.encodedForWiping())
        case .confirm(let number):
            member.readIndex { [weak self] in self?.stepRequests(.confirmed(number, isCurrent: $0.failure == nil)) }
        case .list(let number, let read): examineTasks(read) { [weak self] in self?.stepRequests(.listed(number, $0)) }
        case .seal(let number, let plan):
            unsealed.append((number, plan))
            requestAlarm.awaitEndOfTurn()
        case .makeToken(let number, let role):
            var generator = environment.makeGenerator()
            let made = Result { () throws(Failure) in try keys.makeToken(role, in: store.cluster, from: &generator) }
            stepRequests(.tokenMade(number, made))
        case .verifyToken(let number, let token, let issuer, let host):
            tokens.verifyToken(token, of: issuer, from: host, by: hooks) { [weak self] in
                self?.stepRequests(.tokenVerified(number, $0))
            }
        case .recordAccess(let record, let actor): recordAccess(record, by: actor)
        case .propose(let number, let proposal, let sealed):
            member.proposeEntry(proposal, sealed: sealed) { [weak self] in self?.stepRequests(.applied(number, $0)) }
        case .removeMember(let number, let leaver):
            leadership?.stepReconciler(.releasing(leaver))
            member.changeMembers([.remove(leaver)]) { [weak self] in
                self?.stepRequests(.memberRemoved(number, $0.failure))
            }
        case .checkImages: leadership?.watch.images.hurryChecks()
        case .transferLeadership: member.transferLeadership(to: nil)
        case .preview(let proposal, let sealed, let stream):
            do throws(Failure) {
                let (after, changes) = try store.previewing(proposal, sealed: sealed)
                let preview = Preview.describe(
                    changes, from: store, to: after, at: proposal.time, observed: observations.tasks)
                let reply = Reply {
                    $0.index = store.index
                    $0.result = .preview(preview)
                    $0.warning = Caveats(after, open: self.openValue).text(of: changes)
                }
                let rights = try Rights.of(proposal.actor, in: store, at: proposal.time)
                sendReply(rights?.cut(preview: reply, of: proposal) ?? reply, to: stream)
            } catch {
                sendReply(Reply(failure: error), to: stream)
            }
        case .showToken(let handle, let stream):
            sendShown(Result { () throws(Failure) in try shownToken(handle) }, to: stream)
        case .showUnlockKey(let stream):
            let epoch = store.cluster?.epochInUse(.unlock) ?? 0
            sendShown(
                shownUnlockKey.map(Result.success) ?? .failure(.keysAreMissing), version: UInt64(epoch), to: stream)
        case .watchEvents(let watch, let stream):
            stepWatchers(.watching(watch, on: stream, by: channelEnds[stream.channel]?.origin.user))
        case .sendBackup(let create, let stream):
            if let channelEnd = channelEnds[stream.channel] { sendBackup(create, on: stream.stream, to: channelEnd) }
        case .wakeAt(let moment): requestAlarm.wakeAt(moment)
        }
    }

    private func sendReply(_ reply: Reply, to stream: StreamAddress, isLast: Bool = true) {
        var reply = reply
        if case .status(let status)? = reply.result {
            do throws(Failure) {
                reply.result = .status(
                    try shown(addingOwnStatus(to: status), to: channelEnds[stream.channel]?.origin.user))
            } catch {
                reply = Reply(failure: error)
            }
        }
        channelEnds[stream.channel]?.sendReply(reply, stream: stream.stream, isLast: isLast)
    }

    private func sendShown(_ shown: Result<ShownToken, Failure>, version: UInt64 = 0, to stream: StreamAddress) {
        switch shown {
        case .success(let token):
            sendReply(
                Reply {
                    $0.index = store.index
                    $0.version = version
                    $0.result = .token(token)
                }, to: stream)
        case .failure(let failure): sendReply(Reply(failure: failure), to: stream)
        }
    }

    /// A join token, with this manager's address.
    package func shownToken(_ handle: Handle) throws(Failure) -> ShownToken {
        guard let token = keys.joinToken(handle, in: store.cluster) else { throw .keysAreMissing }
        return ShownToken {
            $0.token = SecretBox(token.text())
            $0.address = identity.address
            $0.role = token.role
        }
    }

    /// The unlock key in force; `nil`: there is none.
    package var shownUnlockKey: ShownToken? {
        keys.unlockKey(store.cluster?.epochInUse(.unlock) ?? 0).map { key in ShownToken { $0.token = key.text } }
    }
}

// MARK: - Sealing

extension Manager {
    /// The size of the values in one job: about 50 µs of work, so that larger values share the pool.
    private static let sealedTogetherBytes = 32 * 1024

    /// The values that the loop seals itself in one turn: about a millisecond of work. Waking another thread and being
    /// woken by it costs more than sealing a small value.
    private static let sealedOnLoop = (count: 64, bytesEach: 4096)

    /// Seals this turn's values: a few small ones at once, and the others off the loop, several in one job. The
    /// commands of one job reach the log together.
    func sealValues() {
        var rest = unsealed[...]
        unsealed = []
        let sealer = keys.sealer(for: store.cluster)
        let quick = rest.prefix(Self.sealedOnLoop.count).prefix { _, plan in
            plan.value?.count ?? .max <= Self.sealedOnLoop.bytesEach && !plan.isTemplate && plan.current == nil
                && plan.older.isEmpty && plan.repeatable.count <= 3
                && plan.repeatable.allSatisfy { $0.sealed.count <= 2 * Self.sealedOnLoop.bytesEach }
        }
        rest = rest.dropFirst(quick.count)
        var generator = environment.makeGenerator()
        if !quick.isEmpty { generator.prefetch(quick.count * Sealer.randomBytes) }
        for order in quick {
            stepRequests(.sealed(order.number, sealer?.sealPlanned(order.plan, from: &generator) ?? .noKeys))
        }
        while !rest.isEmpty {
            var bytes = 0
            let part = rest.prefix { order in
                defer { bytes += order.plan.value?.count ?? 0 }
                return bytes < Self.sealedTogetherBytes
            }
            rest = rest.dropFirst(part.count)
            let generator = environment.makeGenerator()
            environment.work.job {
                var generator = generator
                return part.map { sealer?.sealPlanned($0.plan, from: &generator) ?? .noKeys }
            } done: { [weak self] results in
                for (order, sealed) in zip(part, results) { self?.stepRequests(.sealed(order.number, sealed)) }
            }
        }
    }
}

extension Sealer {
    fileprivate func sealPlanned(_ plan: RequestPlanner.Planned, from generator: inout SecureGenerator)
        -> RequestTracker.Sealed
    {
        let generated = plan.recipe?.generateValue(from: &generator)
        guard let value = plan.value ?? generated?.value else {
            preconditionFailure("a plan without a value is to be sealed")
        }
        if let version = outdatedVersion(of: value, plan.secret, among: plan.older, but: plan.current) {
            return .outdated(version: version)
        }
        var template: TemplateNames?
        do throws(Failure) { if plan.isTemplate { template = try TemplateRules.names(inSecret: value) } } catch {
            return .refused(error)
        }
        return .envelope(
            sealValue(
                value, plan.secret, unless: plan.current, among: plan.repeatable,
                publicKey: generated?.publicKey ?? Bytes(), template: template, from: &generator))
    }
}

// MARK: - Watchers of events

extension Manager {
    func stepWatchers(_ event: EventWatchers.Event) {
        for effect in watchers.step(event, self) {
            switch effect {
            case .reply(let reply, let stream, let isLast): sendReply(reply, to: stream, isLast: isLast)
            case .wakeAt(let moment): watcherAlarm.wakeAt(moment)
            }
        }
    }
}

extension Result {
    /// The error; `nil` on success.
    var failure: Failure? { if case .failure(let failure) = self { failure } else { nil } }
}
