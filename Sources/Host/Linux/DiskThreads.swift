/// The threads for work that waits for a disk, made as they are needed.
///
/// There may be many, since they mostly sleep, and syncs that wait at the same time share one commit of the file system.
/// `syncfs` would share more, but waits for all that other programs have written too.
final class DiskThreads {
    private static let maxBusy = 48
    private static let maxIdle = 2

    private unowned let loop: Loop
    private var idle: [SerialThread] = []
    private var busy = 0
    private var waiting: [(SerialThread) -> Void] = []

    init(_ loop: Loop) { self.loop = loop }

    func submit<R: Sendable>(_ work: @escaping @Sendable () -> R, done: @escaping (R) -> Void) {
        let begin = { [self] (thread: SerialThread) in
            thread.submit(work) { [self] result in
                release(thread)
                done(result)
            }
        }
        guard busy < Self.maxBusy else { return waiting.append(begin) }
        busy += 1
        begin(idle.popLast() ?? SerialThread(loop, "disk", 1))
    }

    private func release(_ thread: SerialThread) {
        guard waiting.isEmpty else { return waiting.removeFirst()(thread) }
        busy -= 1
        if idle.count < Self.maxIdle { idle.append(thread) } else { thread.finishThread {} }
    }
}
