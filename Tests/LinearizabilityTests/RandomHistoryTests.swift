import Bytes
import Testing

@testable import Linearizability

/// Random histories, from a single copy that answers correctly or, occasionally, wrongly.
@Suite struct RandomHistoryTests {
    /// The true secrets, behind clients whose requests overlap.
    private struct Played {
        var history = History()
        private var register = Register()
        private var random: SplitMix
        private var lastRevision: UInt64 = 0

        /// - Parameter lies: how many answers in a thousand are made up.
        init(seed: UInt64, keys: Int = 1, clients: Int, operations: Int, lies: UInt64, losses: UInt64) {
            random = SplitMix(seed: seed)
            var registers = [Register](repeating: Register(), count: keys)
            var asked = [(ticket: History.Ticket, key: Int, request: History.Request, answer: History.Answer?)?](
                repeating: nil, count: clients)
            var sent = 0
            while sent < operations || asked.contains(where: { $0 != nil }) {
                let client = Int(random.below(UInt64(clients)))
                guard var open = asked[client] else {
                    guard sent < operations else { continue }
                    let (key, request) = (Int(random.below(UInt64(keys))), choose(registers))
                    sent += 1
                    asked[client] = (history.recordRequest("s\(key)", client: client, request), key, request, nil)
                    continue
                }
                if let answer = open.answer {
                    history.recordAnswer(open.ticket, random.below(1000) < losses ? .unknown : answer)
                    asked[client] = nil
                    continue
                }
                // The request is executed here; sometimes it never is, and the client gets no answer.
                if random.below(1000) < losses {
                    history.recordAnswer(open.ticket, .unknown)
                    asked[client] = nil
                    continue
                }
                open.answer = execute(open.request, &registers[open.key])
                if random.below(1000) < lies {
                    open.answer = .present(version: 1 + random.below(3), revision: 1 + random.below(9))
                }
                asked[client] = open
            }
        }

        private mutating func choose(_ registers: [Register]) -> History.Request {
            switch random.below(12) {
            case 0: .remove
            case 1, 2: .create
            case 3...5: .update(expected: 0)
            case 6: .update(expected: 1 + random.below(lastRevision + 1))
            default: .read
            }
        }

        private mutating func execute(_ request: History.Request, _ register: inout Register) -> History.Answer {
            let (isPresent, next) = (register.version > 0, lastRevision + 1 + random.below(2))
            switch request {
            case .read:
                return isPresent ? .present(version: register.version, revision: register.revision) : .absent
            case .create where isPresent: return .conflict
            case .update where !isPresent, .remove where !isPresent: return .absent
            case .update(let expected) where expected != 0 && expected != register.revision: return .conflict
            case .create, .update: register = Register(version: register.version + 1, revision: next)
            case .remove: register = Register(revision: next)
            }
            lastRevision = next
            return isPresent && register.version == 0
                ? .removed(revision: next) : .present(version: register.version, revision: next)
        }
    }

    /// Whether any order explains the answers, by trying every order.
    private static func isExplained(_ left: [History.Operation], _ register: Register) -> Bool {
        guard let first = left.map(\.end).min(), first != .max else { return true }
        return left.indices.contains { index in
            guard left[index].begin < first, let next = register.applying(left[index].request, left[index].answer)
            else {
                return false
            }
            var rest = left
            rest.remove(at: index)
            return isExplained(rest, next)
        }
    }

    @Test func `the search agrees with trying all orders`() {
        var verdicts = [true: 0, false: 0]
        for seed in 1...6000 {
            let played = Played(
                seed: UInt64(seed), clients: 2 + seed % 3, operations: 7, lies: 60, losses: UInt64(seed % 2) * 150)
            let isExplained = Self.isExplained(played.history.operations.map(\.operation), Register())
            verdicts[isExplained]? += 1
            #expect((played.history.verdict() == .linearizable) == isExplained, "seed \(seed)")
        }
        #expect(verdicts[true]! > 500 && verdicts[false]! > 500, "\(verdicts)")
    }

    @Test func `long histories are decided even with answers missing`() {
        for (seed, losses) in [(1, 0), (2, 20), (3, 50)] as [(UInt64, UInt64)] {
            let played = Played(seed: seed, keys: 20, clients: 16, operations: 10_000, lies: 0, losses: losses)
            #expect(played.history.verdict() == .linearizable)
        }
        // Thousands of unanswered writes to two secrets that are created and removed repeatedly.
        let quiet = Played(seed: 5, keys: 2, clients: 16, operations: 20_000, lies: 0, losses: 80)
        #expect(quiet.history.operations.count { $0.operation.end == .max } > 2000)
        #expect(quiet.history.verdict() == .linearizable)
        let wrong = Played(seed: 4, keys: 20, clients: 16, operations: 10_000, lies: 1, losses: 20)
        guard case .contradiction = wrong.history.verdict() else {
            Issue.record("made-up answers were explained")
            return
        }
    }
}

extension SplitMix {
    fileprivate mutating func below(_ bound: UInt64) -> UInt64 { next(upperBound: bound) }
}
