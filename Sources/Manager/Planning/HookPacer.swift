import Model
import Store

/// Decides which of the due hooks the leader runs: a few at a time, one per secret, and a failed one again later.
///
///     due ──run──▶ running ──ended──▶ being committed ──still due──▶ resting ──▶ due
package struct HookPacer {
    package enum Event {
        case tick
        /// The hook has ended, and its result was applied or refused.
        case ended(HookCall)
    }

    private static let maxAtOnce = 4
    private static let longestRest = Duration.seconds(300)

    private var running: [SecretID: HookCall] = [:]
    private var rests: [HookCall: (until: Moment, length: Duration)] = [:]

    package init() {}

    /// Takes one event and returns the hooks to start.
    package mutating func step(_ event: Event, store: ReplicatedStore, at now: Moment) -> [HookCall] {
        if case .ended(let call) = event {
            running[call.secret] = nil
            let length = min(rests[call].map { $0.length * 2 } ?? .seconds(1), Self.longestRest)
            rests[call] = (now + length, length)
        }
        guard running.count < Self.maxAtOnce else { return [] }
        let due = store.dueHooks
        let isDue = Set(due)
        rests = rests.filter { isDue.contains($0.key) }
        var started: [HookCall] = []
        // Hooks that have not failed go first, so that broken ones starve no other.
        for call in due.filter({ rests[$0] == nil }) + due.filter({ rests[$0].map { $0.until <= now } ?? false })
        where running.count < Self.maxAtOnce && running[call.secret] == nil {
            running[call.secret] = call
            started.append(call)
        }
        return started
    }
}
