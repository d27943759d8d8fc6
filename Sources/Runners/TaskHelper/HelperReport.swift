import Glibc
import HostAccess
import Model

/// The message from the helper, or from bwrap before it, when a program can't be started.
package enum HelperReport {
    /// Folders that are private to each task, so the host's files in them are hidden.
    private static let ownFolders = ["/tmp", "/run", "/var/run", "/dev"]

    /// Makes a line of the report readable. The helper has no C library and gives errors as numbers: `helper: execute:
    /// error 2`.
    ///
    /// - Parameters:
    ///   - program: the task's program, as its spec names it; `nil`: not known.
    ///   - isOnHost: whether the host has a file at an absolute path.
    package static func reason(
        _ line: Substring, of program: String? = nil, isOnHost: (String) -> Bool = { _ in false }
    ) -> String {
        fault(line, of: program, isOnHost: isOnHost).revealed
    }

    /// The same as a fault. A program that was not found may be a whole command line, and so is named only in the output.
    package static func fault(_ line: Substring, of program: String?, isOnHost: (String) -> Bool) -> Fault {
        let text = String(line).replacing("helper: ", with: "")
        if text == "bwrap: Unknown option --size" { return "--shm-size needs bubblewrap 0.7 or later on the node" }
        guard let range = text.ranges(of: ": error ").last, let code = Int32(text[range.upperBound...]) else {
            return Fault(text: text)
        }
        let what = String(text[..<range.lowerBound])
        // The kernel's words would mislead here: the host's file system may well be writable.
        if what.hasSuffix("create it on the host first") { return Fault(text: what) }
        if what == "the program was not found", let program {
            return Fault(text: what, output: ProgramOutput(whyMissing(program, isOnHost)))
        }
        let reason: Fault = "\(RunnerError.system(what, code))"
        if what == "cannot enter the working directory" {
            return "\(reason); --workdir must exist on the node, outside /tmp and /run"
        }
        guard what == "the program cannot be executed", let program else { return reason }
        switch code {
        case EACCES:
            return
                "\(reason); a task does not run as root, and its user needs execute permission on \(program) and on the folders above it"
        case ENOEXEC: return "\(reason); a script must begin with a #! line, such as #!/bin/sh"
        default: return reason
        }
    }

    private static func whyMissing(_ program: String, _ isOnHost: (String) -> Bool) -> String {
        guard !program.contains(" ") || isOnHost(program) else {
            return "\"\(program)\" was given as one word; do not quote a program together with its arguments"
        }
        guard program.contains("/") else { return "\(program) is not in the task's PATH on this node" }
        guard program.hasPrefix("/") else {
            return "\(program) is not in the task's working directory (/, or --workdir); use an absolute path"
        }
        if let folder = ownFolders.first(where: { MountTable.relativePath(of: program, below: $0) != nil }) {
            return "a task has its own \(folder), without the host's \(program); move the program, for example to /srv"
        }
        guard isOnHost(program) else {
            return "\(program) does not exist on this node; install it on every node, or use --constraint"
        }
        return
            "\(program) exists on this node, but the interpreter that its #! line names does not (check for Windows line ends), or tasks can't see its folder"
    }
}
