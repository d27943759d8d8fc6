import CurlProgram
import DockerAPI
import DockerJSON
import Glibc
import HTTPServing
import Linux
import Model
import Platform
import Registries
import Text

/// Carries out what each `APICall` decides.
final class Gateway {
    /// Runs before each request.
    var beforeRequest: () -> Void = {}
    private let link: DaemonLink
    private let loop: Loop
    /// The path of the engine's socket.
    private let engine: String?
    private let scope: APICall.Scope
    /// Only in a task.
    private let view: ViewKeeper?
    private let execs: ExecTable
    private var server: HTTPServer?
    private var deploys = StackDeploys()
    private var front: (any Listener)?

    static let host = HostInfo.ofThisHost()
    /// Longer than the pause between the rounds of a proxy.
    private static let idleSeconds: UInt32 = 40
    /// Enough for an engine's network, the only body of a task that is read.
    private static let taskBodyBytes = 16 << 10
    /// The daemon's limit for one task.
    private static let maxWatches = 16

    init(_ link: DaemonLink, engine: String?) {
        self.link = link
        self.engine = engine
        loop = link.loop
        scope = link.task == .none ? .host : .task(link.task, hasEngine: engine != nil)
        view = link.task == .none ? nil : ViewKeeper(link)
        execs = ExecTable(link)
    }

    func startServer(on socket: OwnedDescriptor) throws(SystemError) {
        let server = try HTTPServer(
            loop, socket: engine == nil ? socket : nil,
            bodyBytes: scope == .host ? APIRequest.bodyBytes : Self.taskBodyBytes,
            idleSeconds: Self.idleSeconds, handler: serve)
        self.server = server
        // A task's write gets its own refusal, whatever its size.
        server.refuseOversized = { [self] exchange, reason in
            if scope == .host || ["GET", "HEAD"].contains(exchange.method) {
                exchange.refuse(APIError(413, reason))
            } else {
                serve(exchange)
            }
        }
        guard let engine else { return view?.readAhead() ?? () }
        front = try loop.adoptListeningSocket(socket) { [loop] in
            EngineFront(loop, client: $0, engine: engine).startForwarding(to: server)
        }
    }

    private func serve(_ exchange: HTTPExchange) {
        beforeRequest()
        var request = APIRequest(exchange.method, exchange.path)
        request.arguments = exchange.arguments
        request.body = exchange.body
        request.time = loop.wallClock
        request.registryAuth = exchange.header("x-registry-auth") ?? ""
        let call = APICall(request, scope: scope, host: Self.host)
        call.isOnNode = link.isOnNode
        call.findCertificates = { registry in
            RegistryCertificates(of: registry, home: environmentVariable("HOME")) { (try? LinuxFiles().list($0)) ?? [] }
        }
        if scope == .host, let client = exchange.credentials?.pid { call.deploy = deploys.follow(request, of: client) }
        advance(call, exchange)
    }

    /// - Parameter begun: the answer, if its head was sent early.
    private func advance(_ call: APICall, _ exchange: HTTPExchange, begun: HTTPStream? = nil) {
        func supply(_ finding: Result<APICall.Finding, Failure>) {
            call.supplyFinding(finding)
            advance(call, exchange, begun: begun)
        }
        switch call.advance() {
        case .ask(.daemon(.listNetworks(let list))) where view == nil && list == ListObjects():
            link.listNetworks(at: call.readIndex) { supply($0.map(APICall.Finding.daemon)) }
        case .ask(.daemon(let operation)):
            let done = { (result: Result<Reply, Failure>) in supply(result.map(APICall.Finding.daemon)) }
            if let view {
                view.askView(operation, done: done)
            } else {
                link.askDaemon(operation, caller: exchange.caller, done: done)
            }
        case .ask(.engine): EngineQuery.fetchAnswer(to: exchange, from: engine ?? "", loop, done: supply)
        case .ask(.registry(let request)):
            Curl.send(request, within: TagLookup.timeLimit, on: loop) { supply($0.map(APICall.Finding.registry)) }
        case .ask(.later) where call.hasEarlyHead:
            let stream = begun ?? HTTPStream()
            if begun == nil { exchange.respond(type: HTTPExchange.jsonType, stream: stream) }
            if !stream.isClosed { loop.after(APICall.pause) { self.advance(call, exchange, begun: stream) } }
        case .answer(.json(_, let json)) where begun != nil:
            begun?.write(json.utf8)
            begun?.end()
        case .ask(.later):
            guard !exchange.isAbandoned else { return exchange.refuse(APIError(408, "the client has gone")) }
            loop.after(APICall.pause) { self.advance(call, exchange) }
        case .answer(let answer): deliver(answer, exchange)
        }
    }

    private func deliver(_ answer: APICall.Answer, _ exchange: HTTPExchange) {
        let maxStreams = scope != .host && engine == nil ? Self.maxWatches : HTTPServer.maxStreams
        let isFull = (server?.streamCount ?? 0) >= maxStreams
        switch answer {
        case .json(let status, let json): exchange.respond(status, json)
        case .bytes(let status, let type, let body): exchange.respond(status, type: type, body)
        case .events where isFull, .logs where isFull, .exec(.start) where isFull:
            let limit = "at most \(maxStreams) streams of events, logs and exec may be open"
            exchange.refuse(APIError(503, "\(limit); try: again when one has ended"))
        case .events(let watch, let format):
            EventFeed(exchange, link, watch, format) { [view] in view?.expireView() }.startFeed(engine: engine)
        case .logs(let start, let format): LogFeed(exchange, link, start, format).startFeed()
        case .exec(let call): execs.serve(call, exchange)
        }
    }
}
