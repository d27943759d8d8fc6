import Glibc
import Model
import Platform

/// Addresses of hosts, by name. On the loop's thread.
///
/// A resolver that gets no answer blocks its caller for many seconds, so it has a thread of its own and delays no other
/// work. Names are looked up one at a time, once for all callers, and the answer is cached for a while: a caller that
/// timed out before it came gets it on the next try.
final class NameLookup {
    typealias Found = Result<[String], SystemError>

    private unowned let loop: Loop
    private let thread: any SerialWorker
    private var asking: [String: [(Found) -> Void]] = [:]
    private var answers: [String: (numbers: [String], until: Moment)] = [:]

    private static let maxNames = 256
    private static let lifetime = Duration.seconds(10)

    init(_ loop: Loop) {
        self.loop = loop
        thread = loop.makeSerial("names", bound: Self.maxNames)
    }

    /// Calls `done` later, with the addresses in the order in which they should be tried.
    func lookUpHost(_ host: String, done: @escaping (Found) -> Void) {
        answers = answers.filter { $0.value.until > loop.now }
        if Loop.isNumeric(host) { return answerLater(.success([host]), done) }
        if let known = answers[host] { return answerLater(.success(known.numbers), done) }
        guard asking[host] == nil else { return asking[host, default: []].append(done) }
        guard asking.count < Self.maxNames else {
            return answerLater(.failure(SystemError("resolve", host, code: EAGAIN)), done)
        }
        asking[host] = [done]
        thread.submit({ Loop.resolve(host) }) { [self] found in
            if case .success(let numbers) = found { cacheAddresses(host, numbers) }
            for done in asking.removeValue(forKey: host) ?? [] { done(found) }
        }
    }

    func cacheAddresses(_ host: String, _ numbers: [String]) { answers[host] = (numbers, loop.now + Self.lifetime) }

    private func answerLater(_ found: Found, _ done: @escaping (Found) -> Void) { loop.after(.zero) { done(found) } }
}
