import Bytes
import Glibc
import Model
import Platform
import Testing

/// A stand-in for an engine, whose answers the test chooses. One request per connection, as the runner sends them.
final class FakeEngine {
    enum Answer {
        case status(Int, String)
        /// Sends these bytes, then closes.
        case raw(String)
        /// Closes without sending anything.
        case nothing
        /// Sends nothing and stays open.
        case silence
        /// Sends these bytes and stays open.
        case held(String)
    }

    struct Request {
        /// `GET /v1.41/containers/json`.
        var line: String
        var headers: [String]
        var body: String
    }

    let socket: String
    private let listener: any Listener
    private(set) var requests: [Request] = []
    private var clients: [Client] = []

    init(_ host: TestHost, _ folder: String, answer: @escaping (Request) -> Answer) throws {
        socket = "\(folder)/engine.sock"
        var accept: (any Connection) -> Void = { $0.abort() }
        listener = try host.sockets.listen(.unix(path: socket), ListenOptions()) { accept($0) }
        accept = { [unowned self] connection in
            let client = Client(connection) { [unowned self] request in
                requests.append(request)
                return answer(request)
            }
            clients.append(client)
            connection.startEvents(client)
        }
    }

    deinit { listener.close() }

    /// The answer to every runner's first request.
    static let version = Answer.status(200, #"{"ApiVersion":"1.41","MinAPIVersion":"1.12"}"#)

    func asked(_ line: String) -> [Request] { requests.filter { $0.line.hasPrefix(line) } }

    /// Sends more bytes on each connection whose answer was `held`.
    func continueHeld(_ text: String) {
        for client in clients where client.isHeld { client.write(text) }
    }

    private final class Client: ConnectionEvents {
        private let connection: any Connection
        private let answer: (Request) -> Answer
        private var held: [UInt8] = []
        private(set) var isHeld = false

        init(_ connection: any Connection, answer: @escaping (Request) -> Answer) {
            self.connection = connection
            self.answer = answer
        }

        func bytesReceived(_ bytes: Bytes) {
            held += bytes
            let text = String(decoding: held, as: UTF8.self)
            guard let end = text.range(of: "\r\n\r\n") else { return }
            let lines = text[..<end.lowerBound].split(separator: "\r\n").map { String($0) }
            let length = lines.first { $0.hasPrefix("Content-Length: ") }.flatMap { Int($0.dropFirst(16)) } ?? 0
            let body = text[end.upperBound...]
            guard body.utf8.count >= length else { return }
            held = []
            let line = lines[0].split(separator: " ").dropLast().joined(separator: " ")
            switch answer(Request(line: line, headers: Array(lines.dropFirst()), body: String(body))) {
            case .status(let status, let body):
                write("HTTP/1.1 \(status) X\r\nContent-Length: \(body.utf8.count)\r\n\r\n\(body)")
            case .raw(let text): write(text)
            case .nothing: break
            case .silence: return
            case .held(let text):
                isHeld = true
                return write(text)
            }
            connection.close()
        }

        func write(_ text: String) { connection.write([Bytes(utf8: text)]) }
        func receivedEnd() { connection.close() }
        func writesDrained() {}
        func connectionClosed(_ reason: CloseReason) {}
    }
}

/// A node whose engine replies with `answer`, or like a normal engine where `answer` returns `nil`.
func fakeNode(
    isHurried: Bool = false, _ answer: @escaping (FakeEngine.Request) -> FakeEngine.Answer?
) throws -> (node: ContainerNode, engine: FakeEngine) {
    let scratch = Scratch()
    let host = TestHost(cgroups: NoCgroups(), isHurried: isHurried)
    let engine = try FakeEngine(host, scratch.path) { request in
        if let special = answer(request) { return special }
        let line = request.line
        if line == "GET /version" { return FakeEngine.version }
        if line.hasPrefix("GET /v1.41/containers/json") { return .status(200, "[]") }
        if line.hasPrefix("GET /v1.41/images/") { return .status(200, #"{"Id":"sha256:12"}"#) }
        if line.hasPrefix("POST /v1.41/containers/create") { return .status(201, #"{"Id":"c1"}"#) }
        return .status(204, "")
    }
    let node = try ContainerNode(socket: engine.socket, host: host)
    node.belongings = [engine, scratch]
    return (node, engine)
}

/// The description of the error that `body` throws; empty if it does not throw.
func complaint(_ body: () throws -> Void) -> String {
    do {
        try body()
        return ""
    } catch {
        return "\(error)"
    }
}

extension String {
    /// The first occurrence of `text`, without Foundation.
    fileprivate func range(of text: String) -> Range<String.Index>? {
        ranges(of: text).first
    }
}
