import CommandLine
import Glibc

/// A system call that failed.
struct SystemError: Error, CustomStringConvertible {
    /// The operation that failed: `open /run/x`.
    let action: String
    let code: Int32

    var description: String { "can't \(action): \(unsafe String(cString: strerror(code)))" }

    /// The result of a function of `CSockets`, unless it is a negative `errno`.
    @discardableResult
    static func check(_ result: Int32, _ action: @autoclosure () -> String) throws(SystemError) -> Int32 {
        guard result >= 0 else { throw SystemError(action: action(), code: -result) }
        return result
    }

    /// The result of a function of the C library, unless it has failed.
    @discardableResult
    static func checkErrno(_ result: Int32, _ action: @autoclosure () -> String) throws(SystemError) -> Int32 {
        try check(result < 0 ? -errno : result, action())
    }
}

func logProblem(_ text: String) { writeText("conclave-net: \(text)\n", to: STDERR_FILENO) }
