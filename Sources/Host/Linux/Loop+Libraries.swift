import Glibc
import Platform

extension Loop {
    /// Calls `handler` whenever a library's own descriptor is readable, for as long as the process lives.
    package func onReadable(_ descriptor: Descriptor, _ handler: @escaping () -> Void) throws(SystemError) {
        let poll = try Poll(self, fcntl(descriptor, F_DUPFD_CLOEXEC, 0))
        poll.ready = { _, _ in handler() }
        poll.setInterest(read: true, write: false)
    }
}
