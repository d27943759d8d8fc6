import Glibc
import Linux
import Platform
import Synchronization

/// Finds the times in which a processor of this machine ran nothing at all.
///
/// The host of a virtual machine takes processors away, often for 100 ms; the guest may count that as processor time
/// of whichever thread it hit. A real-time thread on each processor wakes every millisecond; no daemon can delay it.
final class PauseWatch: Sendable {
    private let isStopped = Atomic(false)
    private let found = Mutex<[Range<UInt64>]>([])
    private static let shortestNanoseconds: UInt64 = 10_000_000

    /// Finds nothing unless root runs it.
    init(_ loop: Loop) {
        for processor in 0..<min(64, sysconf(Int32(_SC_NPROCESSORS_ONLN))) {
            let thread = loop.makeSerial("pauses", bound: 1)
            thread.submit({ self.watchProcessor(processor) }, done: {})
            thread.finishThread {}
        }
    }

    /// Stops watching, and returns the pauses in `Clock.nanoseconds`.
    func takePauses() -> [Range<UInt64>] {
        isStopped.store(true, ordering: .relaxed)
        return found.withLock { $0 }
    }

    /// Puts the calling thread before all ordinary ones; only root may.
    @discardableResult
    static func runInRealTime() -> Bool {
        var priority = sched_param(sched_priority: 1)
        return unsafe pthread_setschedparam(pthread_self(), SCHED_FIFO, &priority) == 0
    }

    private func watchProcessor(_ processor: Int) {
        // Swift's Glibc leaves out the GNU extensions.
        typealias SetAffinity = @convention(c) (pid_t, Int, UnsafePointer<UInt64>) -> Int32
        let setAffinity = unsafe unsafeBitCast(dlsym(nil, "sched_setaffinity"), to: SetAffinity.self)
        var mask: UInt64 = 1 << processor
        guard unsafe setAffinity(0, 8, &mask) == 0, Self.runInRealTime() else { return }
        var last = Clock.nanoseconds
        while !isStopped.load(ordering: .relaxed) {
            usleep(1000)
            let now = Clock.nanoseconds
            if now - last >= Self.shortestNanoseconds { found.withLock { [last] in $0.append(last..<now) } }
            last = now
        }
    }
}
