import Glibc

/// A failure to provide a task, its files or a program in it. Contains paths and numbers, never a value.
package enum RunnerError: Error, Equatable {
    /// This host cannot do what was asked: a missing program, controller or kind of file system.
    case unsupported(String)
    /// The request is not allowed here, or is invalid.
    case refused(String)
    /// The task's in-memory file system has no room for `needed` bytes until older generations expire.
    case full(needed: Int, capacity: Int)
    /// There is no such task, or it has ended.
    case gone
    /// A system call failed: the attempted action, and `errno`.
    case system(String, Int32)
}

extension RunnerError {
    /// `errno`; 0: no system call has failed.
    package var code: Int32 { if case .system(_, let code) = self { code } else { 0 } }
}

extension RunnerError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .unsupported(let reason), .refused(let reason): reason
        case .full(let needed, let capacity): "\(needed) bytes do not fit into the task's \(capacity) bytes in memory"
        case .gone: "the task has ended"
        case .system(let what, let code): "\(what): \(Self.text(code))"
        }
    }

    private static func text(_ code: Int32) -> String {
        unsafe strerror(code).map { unsafe String(cString: $0) } ?? "error \(code)"
    }
}
