import CLinux
import Glibc
import Model
import Platform

extension Loop {
    /// Calls `handler` whenever a library's own descriptor is readable, for as long as the process lives.
    package func onReadable(_ descriptor: Descriptor, _ handler: @escaping () -> Void) throws(SystemError) {
        guard let copy = OwnedDescriptor(opened: fcntl(descriptor, F_DUPFD_CLOEXEC, 0)) else {
            throw SystemError("watch a descriptor", code: errno)
        }
        let poll = try Poll(self, copy)
        poll.ready = { _, _ in handler() }
        poll.setInterest(read: true, write: false)
    }

    /// Accepts the connections of a unix socket that listens already, for as long as the result is kept.
    package func adoptListeningSocket(
        _ descriptor: OwnedDescriptor, accepted: @escaping (any Connection) -> Void
    ) throws(SystemError) -> any Listener {
        _ = cl_set_nonblocking(descriptor.number)
        return try LoopListener(self, descriptor.move(), .unix(path: ""), accepted)
    }
}

extension Credentials {
    /// The process at the other end of a unix socket; `nil`: the kernel does not say.
    package init?(peerOf socket: Descriptor) {
        var who = Credentials(uid: .max, gid: .max, pid: 0)
        guard unsafe cl_peer_credentials(socket, &who.uid, &who.gid, &who.pid) == 0 else { return nil }
        self = who
    }
}
