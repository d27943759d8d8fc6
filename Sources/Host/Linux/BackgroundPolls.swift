import CLinux
import Model
import Platform

/// The descriptors that share a few milliseconds of each turn, however many of them are ready.
///
/// libuv serves every ready descriptor before it turns, so ten thousand workers that speak at once would hold up
/// consensus, timers and the control socket. These descriptors are in an epoll set of their own, which libuv watches as
/// one. The kernel reports them in rotation, so none starves.
@safe
final class BackgroundPolls {
    private unowned let loop: Loop
    private let set: Poll
    private var polls: [Descriptor: Poll] = [:]

    /// The writes at the end of the turn take about as long again.
    private static let turnShare = Duration.milliseconds(4)
    /// From this many descriptors on, an emptied set rests: waking for a single heartbeat costs more than answering it.
    var crowd = 512
    private static let rest = Duration.milliseconds(20)

    /// `nil`: the process is out of descriptors or memory.
    init?(_ loop: Loop) {
        guard let descriptor = OwnedDescriptor(opened: cl_epoll_create()), let set = try? Poll(loop, descriptor) else {
            return nil
        }
        self.loop = loop
        self.set = set
        set.ready = { [unowned self] _, _ in serveReady() }
        set.setInterest(read: true, write: false)
    }

    /// Replaces the events that `poll` waits for; none remove it. Returns 0, or the kernel's error.
    func changeEvents(of poll: Poll, from before: Int32, to events: Int32) -> Int32 {
        polls[poll.descriptor] = events == 0 ? nil : poll
        return cl_epoll_change(set.descriptor, poll.descriptor, before, events)
    }

    private func serveReady() {
        let end = Loop.clock() + Self.turnShare
        unsafe withUnsafeTemporaryAllocation(of: cl_ready.self, capacity: Int(CL_EPOLL_BATCH)) { batch in
            var count: Int32
            repeat {
                count = unsafe cl_epoll_take(set.descriptor, batch.baseAddress)
                // Looked up first: a handler may close a descriptor of this batch, and another one may get its number.
                let ready = unsafe batch.prefix(Int(max(0, count))).map { (polls[$0.fd], $0) }
                for (poll, found) in ready { poll?.deliverEvents(found.events, hasFailed: found.failed) }
            } while count == CL_EPOLL_BATCH && Loop.clock() < end
            if count < CL_EPOLL_BATCH, polls.count >= crowd { beginRest() }
        }
    }

    private func beginRest() {
        set.setMuted(true)
        loop.after(Self.rest) { [set] in set.setMuted(false) }
    }
}
