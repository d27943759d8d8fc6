import Containers
import Glibc
import HostAccess
import Model
import Platform

/// Asks an engine for `/_ping`, and learns from the kernel which process answered.
///
/// A socket's peer is the process that called `listen`, which under socket activation is systemd. Only `SO_PASSCRED`
/// names the writer of a reply. The loop's streams drop such messages, so this socket is read at growing intervals.
final class EnginePing {
    private let socket: OwnedDescriptor
    private var descriptor: Descriptor { socket.number }
    private let time: any Time
    private let done: Engine.Answer<Credentials>

    private static let timeout = Duration.seconds(10)
    private static let request = Array("GET /_ping HTTP/1.1\r\nHost: engine\r\nConnection: close\r\n\r\n".utf8)
    private static let passCredentials: Int32 = 16  // SO_PASSCRED

    private init(_ socket: OwnedDescriptor, time: any Time, done: @escaping Engine.Answer<Credentials>) {
        self.socket = socket
        self.time = time
        self.done = done
    }

    /// Calls `done` once, in a later turn. Any reply counts; its process is 0 if that is outside our PID namespace.
    static func ping(_ address: SocketAddress, time: any Time, done: @escaping Engine.Answer<Credentials>) {
        let kind = Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue)
        let error: RunnerError
        if let socket = OwnedDescriptor(opened: Glibc.socket(AF_UNIX, kind, 0)) {
            let ping = EnginePing(socket, time: time, done: done)
            guard let failure = ping.sendRequest(to: address) else { return ping.awaitReply(waited: .zero) }
            error = failure
        } else {
            error = .system("open a socket", errno)
        }
        time.after(.zero) { done(.failure(.unreachable("\(error)"))) }
    }

    private func sendRequest(to address: SocketAddress) -> RunnerError? {
        var name = sockaddr_un()
        guard case .unix(let path) = address, path.utf8.count < MemoryLayout.size(ofValue: name.sun_path) else {
            return .system("connect", ENAMETOOLONG)
        }
        name.sun_family = sa_family_t(AF_UNIX)
        unsafe withUnsafeMutableBytes(of: &name.sun_path) { unsafe $0.copyBytes(from: path.utf8) }
        var isOn: Int32 = 1
        guard unsafe setsockopt(descriptor, SOL_SOCKET, Self.passCredentials, &isOn, 4) == 0 else {
            return .system("open a socket", errno)
        }
        let result = unsafe withUnsafeBytes(of: name) {
            unsafe connect(descriptor, $0.baseAddress!.assumingMemoryBound(to: sockaddr.self), socklen_t($0.count))
        }
        guard result == 0 else { return .system("connect", errno) }
        let sent = unsafe send(descriptor, Self.request, Self.request.count, Int32(MSG_NOSIGNAL))
        return sent < 0 ? .system("send a request", errno) : nil
    }

    private func awaitReply(waited: Duration) {
        guard waited < Self.timeout else {
            return done(.failure(.unreachable("no response for \(Self.timeout.components.seconds) s")))
        }
        let pause = min(waited + .milliseconds(5), .milliseconds(250))
        time.after(pause) { [self] in
            if let answer = readReply() { done(answer) } else { awaitReply(waited: waited + pause) }
        }
    }

    /// `nil`: nothing has arrived yet.
    private func readReply() -> Result<Credentials, EngineError>? {
        var reply = [UInt8](repeating: 0, count: 4096)
        // A `cmsghdr` of four words, then the process, its user and its group.
        var control = [UInt32](repeating: 0, count: 8)
        let count: Int = unsafe reply.withUnsafeMutableBytes { data in
            unsafe control.withUnsafeMutableBytes { words in
                var piece = unsafe iovec(iov_base: data.baseAddress, iov_len: data.count)
                return unsafe withUnsafeMutablePointer(to: &piece) { pieces in
                    var message = unsafe msghdr(
                        msg_name: nil, msg_namelen: 0, msg_iov: pieces, msg_iovlen: 1, msg_control: words.baseAddress,
                        msg_controllen: words.count, msg_flags: 0)
                    return unsafe recvmsg(descriptor, &message, 0)
                }
            }
        }
        if count < 0 && (errno == EAGAIN || errno == EINTR) { return nil }
        guard count > 0 else { return .failure(.unreachable("the connection was closed")) }
        return .success(Credentials(uid: control[5], gid: control[6], pid: Int32(clamping: control[4])))
    }
}
