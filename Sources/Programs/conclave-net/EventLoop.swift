import CSockets
import Glibc

/// The program's one thread: waits for descriptors, and calls their handlers.
///
/// A handler does a bounded piece of work and returns. It is called again in the next turn if more is ready, so that
/// every descriptor gets its share.
final class EventLoop {
    typealias Handler = (_ hasFailed: Bool) -> Void

    /// In milliseconds, as of the start of this turn.
    private(set) var now: Int64 = 0
    /// Room for one read, shared by all handlers: the longest datagram fits.
    var scratch = [UInt8](repeating: 0, count: 1 << 16)

    private let set: Int32
    /// By token rather than descriptor, whose number may be used again within a turn.
    private var handlers: [UInt64: Handler] = [:]
    private var lastNumber: UInt64 = 0
    private var timers: [(due: Int64, action: () -> Void)] = []

    init() throws(SystemError) {
        set = try SystemError.check(cs_epoll_create(), "create an epoll set")
        readClock()
    }

    /// A number that is greater than all before it.
    func nextNumber() -> UInt64 {
        lastNumber += 1
        return lastNumber
    }

    /// Returns the token for `change` and `forget`.
    func watch(_ descriptor: Int32, reads: Bool, writes: Bool, _ handler: @escaping Handler) throws(SystemError)
        -> UInt64
    {
        let token = nextNumber()
        try SystemError.check(cs_epoll_set(set, descriptor, true, token, reads, writes), "watch a descriptor")
        handlers[token] = handler
        return token
    }

    func change(_ descriptor: Int32, token: UInt64, reads: Bool, writes: Bool) {
        cs_epoll_set(set, descriptor, false, token, reads, writes)
    }

    /// For a descriptor that is being closed.
    func forget(_ token: UInt64) { handlers[token] = nil }

    /// Timers are few, so they are not kept in order.
    func after(milliseconds: Int64, _ action: @escaping () -> Void) { timers.append((now + milliseconds, action)) }

    func every(milliseconds: Int64, _ action: @escaping () -> Void) {
        after(milliseconds: milliseconds) { [self] in
            action()
            every(milliseconds: milliseconds, action)
        }
    }

    /// Calls `prepare` at the start, and in each turn before the handlers.
    func run(prepare: () -> Void) -> Never {
        var ready = [cs_ready](repeating: cs_ready(), count: Int(CS_EPOLL_BATCH))
        prepare()
        while true {
            let patience = timers.lazy.map(\.due).min().map { Int32(clamping: max(0, $0 - now)) } ?? -1
            let count = unsafe cs_epoll_wait(set, &ready, patience)
            readClock()
            prepare()
            for event in ready.prefix(max(0, Int(count))) { handlers[event.token]?(event.has_failed) }
            while let index = timers.firstIndex(where: { $0.due <= now }) { timers.remove(at: index).action() }
        }
    }

    private func readClock() {
        var time = timespec()
        unsafe clock_gettime(CLOCK_MONOTONIC, &time)
        now = Int64(time.tv_sec) * 1000 + Int64(time.tv_nsec) / 1_000_000
    }
}
