import Glibc
import Model
import Platform

extension ChildProgram {
    /// Starts a program that reads `text`, which may be a secret, unlike its arguments.
    package static func start(_ words: [String], reading text: String, on loop: Loop) throws(Failure) -> ChildProgram {
        do throws(SystemError) {
            let pipe = try loop.openPipe()
            defer { pipe.read.close() }
            // A pipe holds 64 KiB.
            _ = fcntl(pipe.write.number, F_SETFL, O_NONBLOCK)
            let written = unsafe write(pipe.write.number, text, text.utf8.count)
            pipe.write.close()
            guard written == text.utf8.count else { throw SystemError("write its input", detail: "it is too long") }
            return try ChildProgram(loop, words, input: pipe.read)
        } catch {
            throw Failure(.unspecified, "\(words[0]) can't be started", why: "\(error)")
        }
    }

    /// Runs a program to its end, or kills it after `limit`.
    package static func run(_ words: [String], input: String, limit: Duration) throws(Failure) -> ChildProgram {
        let loop = Loop()
        let program = try start(words, reading: input, on: loop)
        if !loop.run(until: { program.isDone }, limit: limit) {
            program.sendSignal(SIGKILL)
            _ = loop.run(until: { program.isDone })
        }
        return program
    }

    /// The end of what a program that failed has said; `nil`: it succeeded.
    package var complaint: String? {
        guard status != .exited(0) else { return nil }
        let lines = errors.split(whereSeparator: \.isNewline).suffix(8).joined(separator: "\n")
        return !lines.isEmpty
            ? lines : status == .signalled(SIGKILL) ? "it took too long" : "exit code \(status?.code ?? -1)"
    }
}
