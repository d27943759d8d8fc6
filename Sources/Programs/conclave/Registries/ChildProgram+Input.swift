import Glibc
import Linux
import Model
import Platform

extension ChildProgram {
    /// Runs a program to its end, or kills it after `limit`. Its input may be a secret, unlike its arguments.
    static func run(_ words: [String], input: String, limit: Duration) throws(Failure) -> ChildProgram {
        let loop = Loop()
        do throws(SystemError) {
            let pipe = try loop.openPipe()
            defer { loop.closeDescriptor(pipe.read) }
            // A pipe holds 64 KiB.
            _ = fcntl(pipe.write, F_SETFL, O_NONBLOCK)
            let written = unsafe write(pipe.write, input, input.utf8.count)
            loop.closeDescriptor(pipe.write)
            guard written == input.utf8.count else { throw SystemError("write its input", detail: "it is too long") }
            let program = try ChildProgram(loop, words, input: pipe.read)
            if !loop.run(until: { program.isDone }, limit: limit) {
                program.sendSignal(SIGKILL)
                _ = loop.run(until: { program.isDone })
            }
            return program
        } catch {
            throw Failure(.unspecified, "\(words[0]) can't be started", why: "\(error)")
        }
    }
}
