import Bytes
import CLinux
import Glibc
import Platform

/// Ways to read a secret into this process without passing it through ordinary memory.
package enum SecretInput {
    /// A longer line can't be typed: the kernel's own bound.
    package static let lineBytes = 4096
    private static let pasteMilliseconds: Int32 = 50

    /// Reads all of `descriptor`, such as standard input; `nil`: it is empty.
    ///
    /// Takes a file, a pipe or a terminal, blocking or not; it stays open. `subject` names it in errors.
    /// - Throws: `EFBIG` when there are more than `limit` bytes.
    package static func read(_ descriptor: Descriptor, limit: Int, subject: String = "standard input")
        throws(SystemError) -> SecretBytes?
    {
        try readLocked(descriptor, limit: limit, room: bufferBytes(descriptor, limit), subject: subject, toLine: false)
    }

    /// Reads a whole file, following links; `nil`: it is empty.
    package static func read(path: String, limit: Int) throws(SystemError) -> SecretBytes? {
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY)
        guard descriptor >= 0 else { throw SystemError("open", path, code: errno) }
        defer { _ = close(descriptor) }
        return try read(descriptor, limit: limit, subject: path)
    }

    /// Prompts on the controlling terminal, whatever the standard streams are, and reads one line without echo; returns
    /// it without its newline, or `nil` if it is empty.
    ///
    /// - Throws: `ENXIO` when there is no terminal, `ECANCELED` when input ended instead, `EMSGSIZE` for several lines,
    ///   such as a pasted key, or for a line that the terminal may have truncated.
    package static func ask(_ question: String) throws(SystemError) -> SecretBytes? {
        let terminal = unsafe open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY)
        guard terminal >= 0 else { throw SystemError("ask on the terminal", code: errno) }
        defer { _ = close(terminal) }
        return try ask(question, on: terminal)
    }

    /// `ask` on a terminal that is open, and stays so.
    package static func ask(_ question: String, on terminal: Descriptor) throws(SystemError) -> SecretBytes? {
        let mode = try TerminalMode.hidden(terminal)
        try StandardOutput.write(Bytes(utf8: question), to: terminal)
        let line = try readLocked(
            terminal, limit: lineBytes, room: lineBytes + 1, subject: "the terminal", toLine: true)
        // The further lines of a paste arrive at once.
        let hasMore = cl_wait(terminal, false, -1, pasteMilliseconds) != 0
        mode.restore()
        guard let line else { return nil }
        guard !hasMore, line.count < lineBytes - 1 else {
            throw SystemError(
                "read", "the terminal", code: EMSGSIZE,
                detail: "more than one line, or one of over \(lineBytes - 2) characters")
        }
        return line
    }

    /// The buffer size: one extra byte detects excess input; a file's size avoids locking memory for the whole limit.
    private static func bufferBytes(_ descriptor: Descriptor, _ limit: Int) -> Int {
        precondition(limit > 0, "a limit of \(limit) bytes takes nothing")
        var status = stat()
        guard unsafe fstat(descriptor, &status) == 0, status.st_mode & S_IFMT == S_IFREG, status.st_size > 0
        else { return limit + 1 }
        return min(Int(status.st_size), limit) + 1
    }

    private static func readLocked(
        _ descriptor: Descriptor, limit: Int, room: Int, subject: String, toLine: Bool
    ) throws(SystemError) -> SecretBytes? {
        var filled = 0
        var failure: SystemError?
        let all = unsafe SecretBytes(count: room) { buffer in
            while filled < room {
                let base = unsafe buffer.baseAddress!.advanced(by: filled)
                let count = unsafe Glibc.read(descriptor, base, room - filled)
                if count > 0 {
                    filled += count
                    if toLine, unsafe buffer[filled - 1] == UInt8(ascii: "\n") { break }
                } else if count == 0 {
                    break
                } else if errno == EAGAIN {
                    _ = cl_wait(descriptor, false, -1, -1)
                } else if errno != EINTR {
                    failure = SystemError("read", subject, code: errno)
                    break
                }
            }
        }
        if let failure { throw failure }
        if toLine {
            guard filled > 0 else { throw SystemError("read", subject, code: ECANCELED, detail: "nothing was typed") }
            if unsafe all.borrow({ unsafe $0[filled - 1] == UInt8(ascii: "\n") }) { filled -= 1 }
        }
        guard filled <= limit else {
            throw SystemError("read", subject, code: EFBIG, detail: "longer than \(limit) bytes")
        }
        guard filled > 0 else { return nil }
        // The bytes that were read are wiped with `all`.
        return unsafe all.borrow { unsafe SecretBytes(copying: UnsafeRawBufferPointer(rebasing: $0[..<filled])) }
    }
}
