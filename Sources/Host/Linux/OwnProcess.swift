import CLinux
import Glibc
import Platform

/// The arguments after the program's name, regardless of any preloaded libraries.
package func programArguments() -> [String] { Array(unsafe strings(cl_arguments()).dropFirst()) }

/// All variables of this process, as `NAME=value`.
package func programEnvironment() -> [String] { unsafe strings(cl_environment()) }

/// One variable of this process; `nil`: it is not set.
package func environmentVariable(_ name: String) -> String? { unsafe getenv(name).map { unsafe String(cString: $0) } }

private func strings(_ all: UnsafePointer<UnsafeMutablePointer<CChar>?>?) -> [String] {
    var words: [String] = []
    while let word = unsafe all?[words.count] { words.append(unsafe String(cString: word)) }
    return words
}

/// Gives this process a `/run` of its own, which has the host's entries except `secrets` and `configs`.
///
/// Needs no privilege where user namespaces are allowed, but then the process must have one thread.
package func enterOwnRunFolder() throws(SystemError) {
    let code = cl_enter_own_run()
    guard code == 0 else { throw SystemError("make a mount namespace", code: code) }
}

/// Shows `folder` at the new path `target`, read-only.
package func bindReadOnly(_ folder: String, at target: String) throws(SystemError) {
    let code = unsafe cl_bind_read_only(folder, target)
    guard code == 0 else { throw SystemError("mount", target, code: code) }
}

/// Replaces this process with a program that is looked up in `PATH`; returns only if that fails.
package func becomeProgram(_ words: [String]) -> SystemError {
    signal(SIGPIPE, SIG_DFL)
    // The two variables of `leaveNoTraces` are not the user's.
    if environmentVariable("SWIFT_BACKTRACE") == "enable=no" {
        for name in ["SWIFT_BACKTRACE", "LD_BIND_NOW"] { unsafe unsetenv(name) }
    }
    let arguments = CStrings(words)
    withExtendedLifetime(arguments) { _ = unsafe execvp(words[0], arguments.base) }
    return SystemError("execute", words[0], code: errno)
}

/// The absolute form of `path`, with every link followed; `nil`: it leads nowhere, and `errno` says why.
package func realPath(of path: String) -> String? {
    guard let resolved = unsafe realpath(path, nil) else { return nil }
    defer { unsafe free(resolved) }
    return unsafe String(cString: resolved)
}
