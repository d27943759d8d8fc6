import Bytes
import CLinux
import Glibc
import Platform

/// Joins standard input and output to a unix socket, until either side ends. The bytes pass through locked memory.
package func relayStandardStreams(to path: String) throws(SystemError) {
    let socket = unsafe cl_unix_connect(path)
    guard socket >= 0 else { throw SystemError("connect to", path, code: socket) }
    defer { close(socket) }
    _ = fcntl(socket, F_SETFL, 0)
    _ = unsafe SecretBytes(count: 32 * 1024) { buffer in
        var ends = [STDIN_FILENO, socket].map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
        while unsafe poll(&ends, 2, -1) >= 0 || errno == EINTR {
            for (end, target) in zip(ends, [socket, STDOUT_FILENO]) where end.revents != 0 {
                let count = unsafe read(end.fd, buffer.baseAddress, buffer.count)
                guard count > 0,
                    (try? unsafe StandardOutput.write(UnsafeRawBufferPointer(rebasing: buffer[..<count]), to: target))
                        != nil
                else { return }
            }
        }
    }
}
