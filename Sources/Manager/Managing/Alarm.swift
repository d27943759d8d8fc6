import Model
import Platform

/// The timers of one core: a single timer for the earliest moment that it asked for, and one call at the end of a turn.
///
/// A core asks for its next moment again whenever it is woken, so later moments need not be kept.
final class Alarm {
    private let time: any Time
    private let wake: () -> Void
    private let endTurn: () -> Void
    private var pending: (moment: Moment, timer: any Timer)?
    private var awaitsEndOfTurn = false

    /// The handlers never run after the alarm is released, so its owner may capture itself `unowned` in them.
    init(_ time: any Time, wake: @escaping () -> Void, endTurn: @escaping () -> Void = {}) {
        self.time = time
        self.wake = wake
        self.endTurn = endTurn
    }

    deinit { pending?.timer.cancel() }

    /// Wakes the core in a later turn, at `moment` or before it.
    func wakeAt(_ moment: Moment) {
        if let pending, pending.moment <= moment { return }
        pending?.timer.cancel()
        let timer = time.after(max(.zero, moment - time.now)) { [weak self] in
            self?.pending = nil
            self?.wake()
        }
        pending = (moment, timer)
    }

    func awaitEndOfTurn() {
        guard !awaitsEndOfTurn else { return }
        awaitsEndOfTurn = true
        time.atEndOfTurn { [weak self] in
            self?.awaitsEndOfTurn = false
            self?.endTurn()
        }
    }
}
