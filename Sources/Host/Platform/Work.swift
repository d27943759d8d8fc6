/// Work off the loop's thread: anything that can take longer than a millisecond.
package protocol Work: AnyObject {
    /// Runs `work`, which only computes, on some thread, in any order, then `done` with its result on the loop.
    func job<R: Sendable>(_ work: @escaping @Sendable () -> R, done: @escaping (R) -> Void)
    /// Like `job`, for work that may wait for a disk. It never holds up a `job`.
    func diskJob<R: Sendable>(_ work: @escaping @Sendable () -> R, done: @escaping (R) -> Void)
    /// A dedicated thread that runs its work in order, such as the log's writer.
    ///
    /// - Parameter bound: how many pieces of work may wait; exceeding it is a bug of the caller, which must check
    ///   `pending`.
    func makeSerial(_ name: String, bound: Int) -> any SerialWorker
    /// Gives the heap's free pages back to the system, soon. The allocator returns only those at the heap's end.
    func releaseFreePages()
}

extension Work {
    /// For hosts without real threads, where no job waits for another.
    package func diskJob<R: Sendable>(_ work: @escaping @Sendable () -> R, done: @escaping (R) -> Void) {
        job(work, done: done)
    }
}

/// One thread, first in, first out. Ends when `finishThread` is called; a worker dropped without it is a leak.
package protocol SerialWorker: AnyObject {
    /// How many submitted pieces of work have not had their `done` called yet.
    var pending: Int { get }
    /// Runs `work` after all earlier work, then `done` on the loop, in the same order.
    func submit<R: Sendable>(_ work: @escaping @Sendable () -> R, done: @escaping (R) -> Void)
    /// Ends the thread after the queued work; `done` runs on the loop last of all. Nothing may be submitted after this.
    func finishThread(_ done: @escaping () -> Void)
}
