import Model

/// Clocks, timers, the end of a turn, and randomness.
///
/// A *turn* is one batch of callbacks: everything that the loop found ready at once.
package protocol Time: AnyObject {
    /// The moment at which this turn began; the same during the whole turn. Never goes back; runs during suspend.
    var now: Moment { get }
    /// The time of day, for people and certificates; may jump.
    var wallClock: Timestamp { get }
    /// Calls `handler` once, in a later turn, `delay` from now or a little later; timers for the same moment fire in the
    /// order they were set.
    @discardableResult
    func after(_ delay: Duration, _ handler: @escaping () -> Void) -> any Timer
    /// Calls `handler` once when the callbacks of this turn have run, in the order of registration.
    ///
    /// A handler that another handler registers runs in the same end of turn. Thus all proposals of a turn are one
    /// batch.
    func atEndOfTurn(_ handler: @escaping () -> Void)
    /// 64 random bits; from the kernel, or from the simulator's seed.
    func random() -> UInt64
}

/// A handler that has yet to run. Dropping the timer does not stop it.
package protocol Timer: AnyObject {
    /// Prevents the handler from running. Has no effect if it has already run.
    func cancel()
}

extension Time {
    /// Looks at once, and then after each of at most `count` pauses, until `look` finds something.
    ///
    /// - Parameter done: gets what was found; `nil`: the pauses are used up.
    package func poll<Found>(
        _ count: Int, every pause: Duration, _ look: @escaping () -> Found?, done: @escaping (Found?) -> Void
    ) {
        let found = look()
        guard found == nil, count > 0 else { return done(found) }
        after(pause) { [self] in poll(count - 1, every: pause, look, done: done) }
    }
}
