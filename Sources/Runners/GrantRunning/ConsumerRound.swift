import Bytes
import Meanings
import Model
import Platform

/// One action in all consumers of a folder at once, which looks like one program without input.
///
/// It ends as the first consumer that failed, with that one's output. Outputs are never mixed, or a value that one of
/// them quotes would not be recognised.
final class ConsumerRound: Execution {
    /// Called before the last event.
    var ended: () -> Void = {}
    private let events: (ExecEvent) -> Void
    private let visits: [ConsumerVisit]
    private var failures: [Int: ConsumerVisit.Failure] = [:]
    private var open: Int

    init(_ action: ConsumerAction, in all: [ConsumerAccess], _ time: any Time, events: @escaping (ExecEvent) -> Void) {
        self.events = events
        visits = all.map(ConsumerVisit.init)
        open = visits.count + 1
        time.atEndOfTurn { [self] in
            events(.started)
            for (index, visit) in visits.enumerated() {
                visit.begin(action) { [self] in
                    failures[index] = $0
                    countEnd()
                }
            }
            countEnd()
        }
    }

    private func countEnd() {
        open -= 1
        guard open == 0 else { return }
        // A consumer's own failure counts before an engine's.
        let shown = failures.filter { !$1.isOfEngine }.keys.min() ?? failures.keys.min() ?? 0
        for (index, visit) in visits.enumerated() {
            for event in visit.takeOutput() { if index == shown { events(event) } else { event.wipe() } }
        }
        ended()
        guard let failure = failures[shown] else { return events(.ended(code: 0)) }
        events(
            failure.isOfEngine
                ? .unreachable(reason: Fault(.engineFailed, text: failure.reason))
                : .failed(code: failure.code, reason: failure.reason))
    }

    func kill() { for visit in visits { visit.abandon() } }
    func signal(_ number: Int32) { for visit in visits { visit.execution?.signal(number) } }
    func pauseOutput() { for visit in visits { visit.execution?.pauseOutput() } }
    func resumeOutput() { for visit in visits { visit.execution?.resumeOutput() } }
    func writeInput(_ bytes: Bytes) { bytes.wipe() }
    func endInput() {}
    func resize(_ size: WindowSize) {}
}
