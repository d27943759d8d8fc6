import Bytes
import DockerAPI
import HTTPServing
import Text

/// The programs that clients have created in tasks, by their IDs.
final class ExecTable {
    private let link: DaemonLink
    private var sessions: [String: ExecSession] = [:]
    /// From the oldest to the newest.
    private var ids: [String] = []

    /// Beyond this number, the oldest that does not run is forgotten.
    private static let maxSessions = 1024

    init(_ link: DaemonLink) { self.link = link }

    func serve(_ call: ExecCall, _ exchange: HTTPExchange) {
        func session(_ id: String) -> ExecSession? {
            if sessions[id] == nil { exchange.refuse(APIError(404, "No such exec instance: \(id)")) }
            return sessions[id]
        }
        switch call {
        case .create(let record):
            if ids.count >= Self.maxSessions, let oldest = ids.firstIndex(where: { sessions[$0]?.isRunning == false }) {
                sessions[ids.remove(at: oldest)] = nil
            }
            let id = Hex.text((0..<32).map { _ in UInt8.random(in: 0...255) })
            sessions[id] = ExecSession(record, link)
            ids.append(id)
            exchange.respond(201, ["Id": .string(id)])
        case .start(let id, let isDetached, let isRaw, let size):
            guard let session = session(id) else { return }
            guard !session.record.isStarted else {
                return exchange.refuse(APIError(409, "Error: Exec command \(id) has already run"))
            }
            if let size { session.resizeTerminal(size) }
            session.startProgram(for: exchange, isDetached: isDetached, isRaw: isRaw)
            // Its exit code is asked for after its end, however many were created while it ran.
            session.onEnd = { [unowned self] in ids = ids.filter { $0 != id } + [id] }
        case .resize(let id, let size):
            session(id)?.resizeTerminal(size)
            exchange.respond(200, type: nil, [])
        case .inspect(let id): if let session = session(id) { exchange.respond(200, session.record.json(id: id)) }
        }
    }
}
