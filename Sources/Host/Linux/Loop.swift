import CLinux
import CUV
import Glibc
import Model
import Platform
import Synchronization

/// One libuv loop and all that it owns. Used only from the thread that made it, except for `post`.
@safe
package final class Loop {
    /// Owned, and never closed: a daemon keeps its loop for life, and a test leaks it.
    let uv: UnsafeMutablePointer<uv_loop_t>
    private var endOfTurn: [() -> Void] = []
    private var turnBegan: Moment?
    /// The number of turns that have ended.
    fileprivate var turns: UInt64 = 0
    private let prepare: UnsafeMutablePointer<uv_prepare_t>
    private let check: UnsafeMutablePointer<uv_check_t>
    private let wake: UnsafeMutablePointer<uv_async_t>
    private let posted = Mutex<[Posted]>([])
    private var isStopping = false
    private(set) lazy var diskThreads = DiskThreads(self)
    private(set) lazy var names = NameLookup(self)
    private(set) lazy var background = BackgroundPolls(self)
    let diskWaits = DiskWaits()
    /// The one buffer that all streams of the loop use for sending and reading.
    let scratch = UnsafeMutableRawBufferPointer.allocate(byteCount: 262_144, alignment: 16)

    /// A closure posted from another thread. It is made and run on the loop's thread; the other thread only carries it.
    struct Posted: @unchecked Sendable {
        let run: () -> Void
    }

    package init() {
        signal(SIGPIPE, SIG_IGN)
        unsafe uv = .allocate(capacity: 1)
        unsafe prepare = .allocate(capacity: 1)
        unsafe check = .allocate(capacity: 1)
        unsafe wake = .allocate(capacity: 1)
        let code = unsafe uv_loop_init(uv)
        precondition(code == 0, "no event loop: \(code)")
        let me = unsafe Unmanaged.passUnretained(self).toOpaque()
        unsafe uv_prepare_init(uv, prepare)
        unsafe uv_check_init(uv, check)
        unsafe prepare.pointee.data = me
        unsafe check.pointee.data = me
        unsafe wake.pointee.data = me
        let made = unsafe uv_async_init(uv, wake) { handle in
            unsafe Unmanaged<Loop>.fromOpaque(handle!.pointee.data).takeUnretainedValue().drainPosted()
        }
        precondition(made == 0, "no wake-up for the event loop: \(made)")
        unsafe uv_prepare_start(prepare) { handle in
            unsafe Unmanaged<Loop>.fromOpaque(handle!.pointee.data).takeUnretainedValue().finishTurn()
        }
        unsafe uv_check_start(check) { handle in
            unsafe Unmanaged<Loop>.fromOpaque(handle!.pointee.data).takeUnretainedValue().finishTurn()
        }
        // The loop lives as long as its process; the handles above point to it.
        unsafe _ = Unmanaged.passRetained(self)
    }

    /// Runs until `stop`.
    package func run() {
        isStopping = false
        while !isStopping { unsafe uv_run(uv, UV_RUN_ONCE) }
    }

    /// Ends `run` after this turn.
    package func stop() {
        isStopping = true
        unsafe uv_stop(uv)
    }

    /// Runs turns until `condition` holds or `limit` is over; returns whether it holds.
    package func run(until condition: () -> Bool, limit: Duration = .seconds(10)) -> Bool {
        let end = Self.clock() + limit
        // Either clock ends the wait: the timer's stands still during a suspend, and nothing wakes the loop after it.
        var hasFired = false
        let alarm = after(limit) { hasFired = true }
        defer { alarm.cancel() }
        while !condition() {
            if hasFired || end < Self.clock() { return false }
            unsafe uv_run(uv, UV_RUN_ONCE)
        }
        return true
    }

    /// Runs `body` on the loop's thread, soon; from any thread.
    func post(_ body: Posted) {
        posted.withLock { $0.append(body) }
        unsafe uv_async_send(wake)
    }

    /// Makes sure that a turn ends soon, even for handlers that are registered before the loop runs.
    func ensureTurnEnds() {
        if turnBegan == nil { unsafe uv_async_send(wake) }
    }

    private func drainPosted() {
        let all = posted.withLock { all in
            defer { all.removeAll(keepingCapacity: true) }
            return all
        }
        for each in all { each.run() }
    }

    private func finishTurn() {
        while !endOfTurn.isEmpty {
            let all = endOfTurn
            endOfTurn.removeAll(keepingCapacity: true)
            for each in all { each() }
        }
        turnBegan = nil
        turns += 1
    }

    static func clock() -> Moment {
        var time = timespec()
        unsafe clock_gettime(CLOCK_BOOTTIME, &time)
        return Moment(milliseconds: UInt64(time.tv_sec) * 1000 + UInt64(time.tv_nsec) / 1_000_000)
    }

    /// Marks the beginning of a turn's callbacks.
    func beginTurn() {
        if turnBegan == nil { turnBegan = Self.clock() }
    }
}

extension Loop: Time {
    package var now: Moment {
        beginTurn()
        return turnBegan!
    }

    package var wallClock: Timestamp {
        var time = timespec()
        unsafe clock_gettime(CLOCK_REALTIME, &time)
        return Timestamp(rawValue: UInt64(time.tv_sec) * 1_000_000_000 + UInt64(time.tv_nsec))
    }

    @discardableResult
    package func after(_ delay: Duration, _ handler: @escaping () -> Void) -> any Platform.Timer {
        LoopTimer(self, delay, handler)
    }

    package func atEndOfTurn(_ handler: @escaping () -> Void) {
        endOfTurn.append(handler)
    }

    package func random() -> UInt64 {
        var value: UInt64 = 0
        let code = unsafe withUnsafeMutableBytes(of: &value) { unsafe cl_random($0.baseAddress, 8) }
        precondition(code == 0, "the kernel gave no random bytes")
        return value
    }
}

/// A libuv timer that frees itself when it has run or was cancelled.
@safe
final class LoopTimer: Platform.Timer {
    /// Freed by libuv's close callback; `nil` once closing has begun.
    private var uv: UnsafeMutablePointer<uv_timer_t>?
    private var handler: (() -> Void)?
    private let loop: Loop
    private let turn: UInt64
    private let due: Moment

    init(_ loop: Loop, _ delay: Duration, _ handler: @escaping () -> Void) {
        self.loop = loop
        self.handler = handler
        turn = loop.turns
        due = Loop.clock() + delay
        let uv = UnsafeMutablePointer<uv_timer_t>.allocate(capacity: 1)
        unsafe self.uv = uv
        unsafe uv_timer_init(loop.uv, uv)
        unsafe uv.pointee.data = Unmanaged.passRetained(self).toOpaque()
        unsafe uv_update_time(loop.uv)
        // Rounded up: a timer that fires a fraction of a millisecond early would miss the deadline that it guards.
        start(milliseconds: delay <= .zero ? 0 : min(delay.milliseconds, .max - 1) + 1)
    }

    private func start(milliseconds: UInt64) {
        guard let uv = unsafe uv else { return }
        unsafe uv_timer_start(
            uv,
            { handle in
                unsafe Unmanaged<LoopTimer>.fromOpaque(handle!.pointee.data).takeUnretainedValue().fire()
            }, milliseconds, 0)
    }

    private func fire() {
        loop.beginTurn()
        // libuv runs timers for as long as any is due, and `now` stands still meanwhile. Handlers that wait for a moment
        // would set their timers again and again, and the turn would never end.
        guard turn != loop.turns else { return loop.atEndOfTurn { self.start(milliseconds: 0) } }
        // Handlers compare their deadlines with another clock than libuv's, which may be a coarse one.
        guard Loop.clock() >= due else { return start(milliseconds: 1) }
        let handler = handler
        cancel()
        handler?()
    }

    func cancel() {
        guard let handle = unsafe uv else { return }
        unsafe uv = nil
        handler = nil
        unsafe handle.closeHandle()
    }
}
