/// Clients' requests about secrets and the answers, in the order in which the clients saw them.
///
/// `verdict()` says whether a single copy of each secret, changed by one request at a time, could have given the same
/// answers: whether the history is linearizable. The recorder sees all clients, so an answer that arrived before a
/// request was sent is also recorded before that request.
package struct History {
    /// A request about one secret.
    package enum Request: Hashable, Sendable {
        case create
        /// A new version. `expected`: the revision that the client read; 0: any revision.
        case update(expected: UInt64)
        case remove
        case read
    }

    /// The answer that the client received.
    package enum Answer: Hashable, Sendable {
        /// The secret exists at this version, which was written at this revision.
        case present(version: UInt64, revision: UInt64)
        case removed(revision: UInt64)
        /// There is no such secret.
        case absent
        /// Refused: the secret exists already, is at another revision, or is in use.
        case conflict
        /// No answer: the request may have been executed, may be executed later, or never.
        case unknown

        /// The revision at which the client knows that the secret was written or removed.
        package var revision: UInt64? {
            switch self {
            case .present(_, let revision), .removed(let revision): revision
            case .absent, .conflict, .unknown: nil
            }
        }
    }

    /// The position of a sent request in the history.
    package struct Ticket: Hashable, Sendable { let number: Int }

    struct Operation: Sendable {
        var client: Int
        var request: Request
        var answer = Answer.unknown
        /// Positions among all events. An unanswered operation never ends.
        var begin: Int
        var end = Int.max
    }

    private var events = 0
    private(set) var operations: [(key: Int, operation: Operation)] = []
    private var keys: [String: Int] = [:]
    private(set) var names: [String] = []

    package init() {}

    /// The number of requests so far.
    package var count: Int { operations.count }

    /// Records that a client sends a request about the secret `key`.
    package mutating func recordRequest(_ key: String, client: Int, _ request: Request) -> Ticket {
        let index = keys[key] ?? names.count
        if index == names.count {
            keys[key] = index
            names.append(key)
        }
        events += 1
        operations.append((index, Operation(client: client, request: request, begin: events)))
        return Ticket(number: operations.count - 1)
    }

    /// Records the answer to a request, once. An unanswered request needs no call.
    package mutating func recordAnswer(_ ticket: Ticket, _ answer: Answer) {
        events += 1
        precondition(operations[ticket.number].operation.end == .max, "a request is answered once")
        operations[ticket.number].operation.answer = answer
        if answer != .unknown { operations[ticket.number].operation.end = events }
    }

    /// Whether one copy of each secret could have given all the answers.
    package enum Verdict: Equatable, Sendable {
        case linearizable
        /// No order of the requests explains the answers; says which secret, which answer, and what came before it.
        case contradiction(String)
        /// Too many unanswered requests: the search was abandoned.
        case undecided(String)
    }

    /// Checks each secret separately: a history is linearizable when the history of every key is.
    package func verdict() -> Verdict {
        var parts = [[Operation]](repeating: [], count: names.count)
        for (key, operation) in operations { parts[key].append(operation) }
        var undecided: Verdict?
        for (name, operations) in zip(names, parts) {
            var search = Search(name, operations)
            switch search.findOrder() {
            case .linearizable: continue
            case .undecided(let why): undecided = undecided ?? .undecided(why)
            case .contradiction(let what): return .contradiction(what)
            }
        }
        return undecided ?? .linearizable
    }
}

extension History.Operation: CustomStringConvertible {
    var description: String {
        let asked =
            switch request {
            case .create: "create"
            case .update(0): "update"
            case .update(let expected): "update of revision \(expected)"
            case .remove: "remove"
            case .read: "read"
            }
        let told =
            switch answer {
            case .present(let version, let revision): "version \(version) at revision \(revision)"
            case .removed(let revision): "removed at revision \(revision)"
            case .absent: "there is none"
            case .conflict: "refused"
            case .unknown: "no answer"
            }
        return "client \(client), \(begin)–\(end == .max ? "" : "\(end)"): \(asked): \(told)"
    }
}
