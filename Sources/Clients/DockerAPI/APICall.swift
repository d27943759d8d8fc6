import DockerJSON
import DockerSpecs
import HTTP
import Meanings
import Model
import Text

/// Decides the answer to one request.
///
/// A route reads like a program that waits for the daemon. Where it lacks a finding, `advance` returns the question;
/// the driver supplies the finding, and the route runs again from its start. So routes have no effects of their own.
package final class APICall {
    /// Whom a gateway serves.
    package enum Scope: Equatable {
        case host
        case task(TaskID, hasEngine: Bool)
    }

    package enum Question: Error {
        case daemon(Operation)
        /// The same request, put to the node's engine.
        case engine
        /// A request to a registry, or to its token server.
        case registry(WebRequest)
        /// All findings are dropped, and the route is to be advanced again after `pause`.
        case later
    }

    package enum Finding {
        case daemon(Reply)
        case engine(status: UInt32, body: [UInt8])
        case registry(WebResponse)
    }

    package enum Answer {
        case json(UInt32, JSON)
        case bytes(UInt32, type: String?, [UInt8])
        case events(WatchEvents, EventFormat)
        case logs(LogsStart, LogFormat)
        case exec(ExecCall)

        static func empty(_ status: UInt32) -> Answer { .bytes(status, type: nil, []) }
        static func list(_ items: [JSON]) -> Answer { .json(200, .array(items)) }
    }

    package enum Progress {
        case ask(Question)
        case answer(Answer)
    }

    package static let pause = Duration.milliseconds(250)
    /// How long a removal waits for the tasks of services that are gone.
    static let removalLimit = Duration.seconds(120)

    let request: APIRequest
    let scope: Scope
    let host: HostInfo
    /// The deploy of a stack that the request is a part of.
    package var deploy: StackDeploys.Deploy?
    /// Gives this host's certificates for a registry.
    package var findCertificates: (String) -> RegistryCertificates = { _ in RegistryCertificates() }
    /// Whether the daemon is on this host, so that a login may cross the network as it does for that host's engine.
    package var isOnNode = false
    /// The total time spent in pauses.
    private(set) var waited = Duration.zero
    /// The container that the request waits for. After a pause it is looked up by name, since a lookup by ID lists all
    /// tasks.
    var awaitedContainer: String?
    private var findings: [Result<Finding, Failure>] = []
    private var used = 0
    private var parsed: JSON?

    package init(_ request: APIRequest, scope: Scope, host: HostInfo) {
        self.request = request
        self.scope = scope
        self.host = host
    }

    package func advance() -> Progress {
        used = 0
        do {
            return .answer(try routeRequest())
        } catch let question as Question {
            if case .later = question {
                findings = []
                waited = waited + Self.pause
            }
            return .ask(question)
        } catch {
            let refusal = error as? APIError ?? APIError(error as? Failure ?? .unexpected)
            return .answer(.json(refusal.status, refusal.json))
        }
    }

    /// Whether the status is 200 whatever the outcome, and the client expects it before the wait.
    package var hasEarlyHead: Bool { awaitedContainer != nil }

    /// The index at which the last finding was read, if it came from the daemon.
    package var readIndex: Index? { if case .success(.daemon(let reply))? = findings.last { reply.index } else { nil } }

    /// Answers the question that `advance` returned last.
    package func supplyFinding(_ finding: Result<Finding, Failure>) { findings.append(finding) }

    // MARK: - For the routes

    var hasEngine: Bool { if case .task(_, true) = scope { true } else { false } }

    func finding(for question: @autoclosure () -> Question) throws -> Finding {
        guard used < findings.count else { throw question() }
        used += 1
        return try findings[used - 1].get()
    }

    @discardableResult
    func askDaemon(_ operation: Operation) throws -> Reply {
        guard case .daemon(let reply) = try finding(for: .daemon(operation)) else { throw Failure.unexpected }
        return reply
    }

    /// Runs `lookup`, and returns `nil` if it fails with `code`; without a code, if it fails in any way.
    func tolerating<Found>(_ code: FailureCode? = nil, _ lookup: () throws -> Found?) throws -> Found? {
        do { return try lookup() } catch let failure as Failure where code == nil || failure.code == code { return nil }
    }

    func body() throws -> JSON {
        let json = try parsed ?? request.readBody()
        parsed = json
        return json
    }

    func bodyFields() throws -> JSONFields { try JSONFields(body(), "") }

    func filters(_ known: String...) throws -> APIFilters { try APIFilters(request.text("filters"), known: known) }
}
