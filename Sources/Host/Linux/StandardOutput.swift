import Bytes
import CLinux
import Glibc
import Platform

/// Blocking output: for a program whose loop has nothing else to do.
package enum StandardOutput {
    /// Writes all of `bytes` to `descriptor`, also when it is not blocking.
    ///
    /// - Throws: `EPIPE` when the reader is gone.
    package static func write(_ bytes: Bytes, to descriptor: Descriptor = STDOUT_FILENO) throws(SystemError) {
        try unsafe bytes.withUnsafeBytes { (bytes) throws(SystemError) in try unsafe write(bytes, to: descriptor) }
    }

    static func write(_ bytes: UnsafeRawBufferPointer, to descriptor: Descriptor) throws(SystemError) {
        var done = 0
        while done < bytes.count {
            let count = unsafe Glibc.write(descriptor, bytes.baseAddress!.advanced(by: done), bytes.count - done)
            if count >= 0 {
                done += count
            } else if errno == EAGAIN {
                _ = cl_wait(descriptor, true, -1, -1)
            } else if errno != EINTR {
                throw SystemError("write to", "descriptor \(descriptor)", code: errno)
            }
        }
    }
}
