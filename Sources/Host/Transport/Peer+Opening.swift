import Bytes
import Identity
import Link
import Meanings
import Model
import Platform
import Wire

// MARK: - Handshake

extension Peer {
    private static let issuers = IssuerMemo()

    func feedHandshake() {
        guard !isComputing, !isClosed, handshake != nil, !inbox.isEmpty else { return }
        let bytes = inbox.removeFirst()
        // To read a hello costs less than to hand it to another thread.
        guard hello != nil else {
            return continueHandshake(Result { () throws(LinkError) in try handshake?.receiveHandshakeBytes(bytes) })
        }
        computeHandshakeStage { (handshake: inout LinkHandshake) throws(LinkError) in
            try handshake.receiveHandshakeBytes(bytes)
        }
    }

    /// Runs a stage of the handshake off the loop: it takes up to 100 µs, and there may be thousands.
    private func computeHandshakeStage(
        _ stage: @escaping @Sendable (inout LinkHandshake) throws(LinkError) -> LinkHandshake.Question?
    ) {
        guard let handshake else { return }
        isComputing = true
        let anchor = hello?.purpose == .node && !isDialler ? authority?.anchor : nil
        let time = environment.time.wallClock
        environment.work.job(
            { () -> (LinkHandshake, Result<LinkHandshake.Question?, LinkError>, PeerAuthorizer.Chain?) in
                var handshake = handshake
                do throws(LinkError) {
                    let question = try stage(&handshake)
                    guard let anchor, case .initiator(let payload, _)? = question else {
                        return (handshake, .success(question), nil)
                    }
                    let chain = PeerAuthorizer.checkChain(of: payload, anchor, at: time, memo: Self.issuers)
                    return (handshake, .success(question), chain)
                } catch {
                    return (handshake, .failure(error), nil)
                }
            },
            done: { [self] (handshake, result, chain) in
                isComputing = false
                checkedChain = chain
                guard !isClosed else { return }
                self.handshake = handshake
                continueHandshake(result)
            })
    }

    private func continueHandshake(_ result: Result<LinkHandshake.Question?, LinkError>) {
        writeHandshake()
        switch result {
        case .failure(let error): failChannel(error)
        case .success(nil): feedHandshake()
        case .success(let question?): answerHandshakeQuestion(question)
        }
    }

    func writeHandshake() {
        guard let pieces = handshake?.takeOutput(), !pieces.isEmpty else { return }
        connection.write(pieces)
    }

    private func answerHandshakeQuestion(_ question: LinkHandshake.Question) {
        guard let authority else { return failChannel(.refused) }
        do throws(LinkError) {
            switch question {
            case .key(let hello):
                self.hello = hello
                guard authority.admitsHello(of: self), let (key, payload) = authority.answerHello(hello) else {
                    throw .refused
                }
                let generator = environment.makeGenerator()
                computeHandshakeStage { (handshake: inout LinkHandshake) throws(LinkError) in
                    var generator = generator
                    return try handshake.provideKey(key, payload: payload, generator: &generator)
                }
            case .opening(let ephemeral):
                guard authority.isFreshOpening(ephemeral) else { throw .refused }
                computeHandshakeStage { (handshake: inout LinkHandshake) throws(LinkError) in
                    try handshake.admitOpening()
                }
            case .responder(let payload, let key):
                parameters = payload.parameters ?? LinkParameters()
                remoteKey = key
                let own = try authority.authorizeResponder(payload, key: key, peer: self)
                guard let established = try handshake?.acceptResponder(own) else { throw .damaged }
                writeHandshake()
                openChannel(established)
            case .initiator(let payload, let key):
                guard let hello else { throw .damaged }
                parameters = payload.parameters ?? LinkParameters()
                remoteKey = key
                try authority.authorizeInitiator(payload, key: key, hello: hello, peer: self)
                guard let established = try handshake?.acceptInitiator() else { throw .damaged }
                openChannel(established)
            }
        } catch {
            failChannel(error)
        }
    }

    private func openChannel(_ established: LinkHandshake.Established) {
        handshake = nil
        records = established.records
        isOpen = true
        // A user has one connection for everything, and is trusted with the manager's time no more than a worker.
        let isUser = hello?.purpose == .user
        multiplexer = Multiplexer(
            isDialler ? .dialler : .acceptor, lane: isUser ? nil : isBulk ? .bulk : .control,
            frameBytes: role == .worker || isUser ? Limits.workerFrameBytes : Limits.frameBytes,
            at: environment.time.now)
        if role == .manager { multiplexer.maxRequests = Multiplexer.requestsOfManager }
        if role == .worker || isUser { connection.moveToBackground() }
        if isUser { multiplexer.silenceLimit = UserLink.silenceLimit }
        if authority?.isWorker == true { multiplexer.sentFrameBytes = Limits.workerFrameBytes }
        scheduleKeepalive()
        onOpen?()
        if !established.rest.isEmpty { inbox.insert(established.rest, at: 0) }
        let waiting = inbox
        inbox = []
        for bytes in waiting { bytesReceived(bytes) }
    }

    private func scheduleKeepalive() {
        keepalive = environment.time.after(.seconds(1)) { [weak self] in
            guard let self, !isClosed else { return }
            do throws(LinkError) {
                try multiplexer.checkKeepalive(at: environment.time.now)
                if multiplexer.isUsedUp {
                    return closeChannel(Failure(.unavailable, "the link has used up its stream numbers"))
                }
                if isBulk, isDialler, multiplexer.idleTime(at: environment.time.now) >= idleLimit {
                    return closeChannel()
                }
                if multiplexer.queuedBytes > 0 { flushSoon() }
                authority?.weighChannel(self)
                scheduleKeepalive()
            } catch {
                failChannel(error)
            }
        }
    }
}
