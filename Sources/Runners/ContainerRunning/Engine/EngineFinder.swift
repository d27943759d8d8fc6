import Bytes
import Containers
import Gateways
import Model
import Platform

/// Finds the engine and monitors it: the node reports whether the engine is available.
///
///     looking ──answers──▶ found ⟲ answers
///        ⟲ silent            └──silent──▶ looking
///
/// Once an engine is found or remembered, only that engine is polled: it may come back at any moment. A poll is a ping;
/// an engine is examined again only when another process answers.
package final class EngineFinder {
    /// Receives a line for the log whenever another engine is found or waited for.
    package var inform: (String) -> Void = { _ in }
    /// Called whenever `reason` changes.
    var changed: () -> Void = {}
    /// The last usable engine; it may be away.
    package private(set) var contact: EngineContact?
    /// The reason why no engine is usable; `nil`: an engine is usable.
    package private(set) var reason: String?

    private let host: any Host
    private let options: ContainerRunner.Options
    private var remembered: RememberedEngine?
    private var awaited: RememberedEngine?
    /// The engines that answered their last ping, usable or not.
    private var examined: [SocketAddress: EngineContact] = [:]
    package private(set) var isKnown: Bool
    private(set) var isPolling = false
    private var waiting: [() -> Void] = []
    /// `nil`: a poll is under way, or none has begun.
    private var nextPoll: (any Platform.Timer)?
    private var lastLine = ""

    /// The interval between polls. A Podman that its socket has started ends after 5 s without a request.
    private static let pause = Duration.seconds(2)

    package init(host: any Host, options: ContainerRunner.Options) {
        self.host = host
        self.options = options
        remembered = RememberedEngine(in: options.stateDirectory)
        awaited = options.awaitedEngine
        isKnown = options.sockets.isEmpty
        reason =
            options.sockets.isEmpty
            ? "containers are turned off on this node (--engine none)" : "still looking for a container engine"
    }

    /// The socket of the node's engine, also while that is away.
    var socket: SocketAddress? { contact?.engine.socket ?? awaited?.socket }

    package var surroundings: SocketChoice.Surroundings {
        func path(_ address: SocketAddress) -> String? { if case .unix(let path) = address { path } else { nil } }
        var found = SocketChoice.Surroundings()
        found.engine = socket.flatMap(path)
        found.expectsEngine = !options.sockets.isEmpty
        found.usualSockets = options.sockets.compactMap(path) + ContainerRunner.Options.usualSockets
        return found
    }

    /// A second call changes nothing.
    package func startPolling() {
        guard !isPolling, !options.sockets.isEmpty else { return }
        isPolling = true
        pollEngines()
    }

    /// Calls `body` once it is known whether there is an engine.
    package func whenKnown(_ body: @escaping () -> Void) {
        if isKnown { host.time.after(.zero, body) } else { waiting.append(body) }
    }

    /// Calls `body` once `contact` describes the process that answers now, or `reason` says that none does.
    ///
    /// An engine is restarted to give it other settings, and that can take less time than the pause between two polls.
    /// A container that was planned with the earlier settings would keep them for life.
    func whenCurrent(_ body: @escaping () -> Void) {
        guard reason == nil, contact?.hasEnded(on: host) == true else { return body() }
        waiting.append(body)
        if nextPoll != nil { pollEngines() }
    }

    /// Binds the node to its present engine, before that gets a container. Only the first call waits for the disk.
    func rememberEngine() throws(SystemError) {
        guard let engine = contact?.engine else { return }
        let present = RememberedEngine(product: engine.product, socket: engine.socket)
        guard present != remembered else { return }
        let path = RememberedEngine.path(in: options.stateDirectory)
        try host.files.replace(path, with: Bytes(utf8: present.text), mode: 0o600)
        remembered = present
        awaited = options.awaitedEngine
    }

    // MARK: - Polling

    private func pollEngines() {
        nextPoll.take()?.cancel()
        probeSockets((socket.map { [$0] } ?? options.sockets)[...], reasons: [])
    }

    /// Tries the sockets in order.
    private func probeSockets(_ rest: ArraySlice<SocketAddress>, reasons: [String]) {
        guard let socket = rest.first else { return finishPoll(describeAbsence(reasons.joined(separator: "; "))) }
        EngineContact.make(at: socket, known: examined[socket], on: host) { [weak self] result in
            guard let self else { return }
            examined[socket] = try? result.get()
            if let why = refusal(of: result) {
                return probeSockets(rest.dropFirst(), reasons: reasons + ["\(socket): \(why)"])
            }
            contact = examined[socket]
            finishPoll(nil)
        }
    }

    private func refusal(of result: Result<EngineContact, EngineError>) -> String? {
        switch result {
        case .failure(.unreachable(let why)): why
        case .failure(let error): "\(error)"
        case .success(let found) where awaited != nil && awaited?.product != found.engine.product:
            "\(found.engine.product) answers there"
        case .success(let found): found.refusal
        }
    }

    private func describeAbsence(_ reasons: String) -> String {
        guard let awaited else {
            return "no container engine \(examined.isEmpty ? "answers" : "is usable"): \(reasons)"
        }
        return "waiting for \(awaited.product), which has this node's volumes (--engine chooses another): \(reasons)"
    }

    private func finishPoll(_ newReason: String?) {
        let oldReason = exchange(&reason, with: newReason)
        isKnown = true
        if let engine = contact?.engine {
            logOnce("the container engine is \(engine.product) \(engine.release) at \(engine.socket)")
        } else if let newReason, awaited != nil || !examined.isEmpty {
            logOnce(newReason)
        }
        for body in exchange(&waiting, with: []) { body() }
        if newReason != oldReason { changed() }
        nextPoll = host.time.after(Self.pause) { [weak self] in self?.pollEngines() }
    }

    private func logOnce(_ line: String) { if exchange(&lastLine, with: line) != line { inform(line) } }
}
