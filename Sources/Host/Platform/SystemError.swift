import Glibc
import Model

/// A failed system operation: the operation, its subject, and the kernel's error number.
///
/// An operational failure, not a bug: the caller decides what to do. Never holds the content of a file or a message.
package struct SystemError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The operation that was tried, as a verb phrase: "open", "listen on".
    package var operation: String
    /// The object of the operation: a path, an address, a program; may be empty.
    package var subject: String
    /// `errno`; 0 when the reason is `detail` alone.
    package var code: Int32
    /// The reason in words.
    package var detail: String
    /// The cause, where `code` does not identify it.
    package var reason: FaultReason?

    package init(
        _ operation: String, _ subject: String = "", code: Int32 = 0, reason: FaultReason? = nil, detail: String
    ) {
        self.reason = reason
        self.operation = operation
        self.subject = subject
        self.code = code
        self.detail = detail
    }

    package var description: String {
        subject.isEmpty ? "\(operation): \(detail)" : "\(operation) \(subject): \(detail)"
    }
}

extension SystemError {
    /// The error as the fault of a task or a version: one of the node's if the disk or the host lacks something.
    package var fault: Fault {
        let cause: FaultReason =
            switch code {
            case ENOSPC, EDQUOT, EROFS, EIO: .diskFailed
            case ENOMEM, EMFILE, ENFILE, EAGAIN: .hostFailed
            default: .unspecified
            }
        return Fault(reason ?? cause, text: description)
    }
}
