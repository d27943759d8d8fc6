import Bytes
import Client
import Glibc
import Linux
import Meanings
import Model
import Platform
import Wire

// MARK: - Programs inside tasks

struct ExecResult {
    var code: Int32 = 125
    var output = ""
    var errors = ""
}

/// Where a program's streams end on this machine.
struct ExecEnds {
    var input = OwnedDescriptor.standardInput
    var output = OwnedDescriptor.standardOutput
    /// `nil`: standard error.
    var errors: ((Bytes) -> Void)?
}

extension ClusterClient {
    /// Runs a program inside a task until it ends, or is detached, and returns its exit code.
    ///
    /// - Parameter isInterrupted: is asked now and then whether to stop waiting; the result is then 125.
    /// - Throws: `Failure` when the program could not be run; the shell sees exit code 125, 126 or 127.
    func exec(_ start: ExecStart, _ ends: ExecEnds = ExecEnds(), isInterrupted: () -> Bool = { false }) throws(Failure)
        -> Int32
    {
        let stream = openStream()
        var mode = try Self.rawMode(for: start)
        connection.sendFrame(.execStart, stream: stream, start.encoded())
        let resizing = start.terminal ? forwardResizes(stream) : nil
        let source = start.input ? try? loop.standardStream(ends.input, writes: false) : nil
        let input = source.map { InputPump(from: $0, to: stream, of: connection, loop) }
        if let input { source?.startEvents(input) }
        defer {
            mode.take()?.restore()
            resizing?.cancel()
            source?.abort()
            closeStream(stream)
        }
        while true {
            guard let message = try nextMessage(stream, unless: isInterrupted) else { return 125 }
            switch message.type {
            case .execOutput:
                // The exit code of a program that writes to a closed pipe.
                if try !writeExecOutput(message, to: ends) { return 128 + SIGPIPE }
            case .execExit:
                if let failure = input?.failure {
                    throw Failure(
                        .unspecified, "standard input can't be read, so exec killed its program", why: "\(failure)")
                }
                return try message.execExitCode()
            case .failure: return try message.execExitCode()
            default: break
            }
        }
    }

    /// Runs a program with a short input, and collects the beginning of its output.
    func exec(_ given: ExecStart, input: Bytes) throws(Failure) -> ExecResult {
        let stream = openStream()
        defer { closeStream(stream) }
        var start = given
        var result = ExecResult()
        start.input = true
        connection.sendFrame(.execStart, stream: stream, start.encoded())
        connection.sendFrame(
            .execInput, stream: stream,
            ExecInput {
                $0.data = input
                $0.end = true
            }.encoded())
        while let message = try nextMessage(stream, unless: { false }) {
            defer { message.body.wipe() }
            switch message.type {
            case .execOutput:
                guard let output = try? ExecOutput.decode(message.body) else { break }
                let part = output.error ? \ExecResult.errors : \.output
                if result[keyPath: part].utf8.count < 65_536 {
                    result[keyPath: part] += String(decoding: output.data.array, as: UTF8.self)
                }
                connection.returnCredit(message.body.count, of: stream)
            case .execExit, .failure:
                result.code = try message.execExitCode()
                return result
            default: break
            }
        }
        return result
    }

    /// Puts this terminal into raw mode, if the program has a terminal and reads input.
    private static func rawMode(for start: ExecStart) throws(Failure) -> TerminalMode? {
        guard start.terminal, start.input, TerminalMode.isTerminal(STDIN_FILENO) else { return nil }
        do throws(SystemError) {
            return try TerminalMode.raw(STDIN_FILENO)
        } catch {
            throw Failure(.unspecified, "the terminal can't be used", why: "\(error)")
        }
    }

    /// Writes the program's output; `false`: the reader is gone.
    ///
    /// - Throws: `Failure` when the write fails, as on a full disk: truncated output must not look complete.
    private func writeExecOutput(_ message: FramedMessage, to ends: ExecEnds) throws(Failure) -> Bool {
        // A program may print a secret, so its output is wiped as soon as it has been passed on.
        defer { message.body.wipe() }
        guard let output = try? ExecOutput.decode(message.body) else { return true }
        do throws(SystemError) {
            if output.error, let errors = ends.errors {
                errors(output.data)
            } else {
                try StandardOutput.write(output.data, to: output.error ? STDERR_FILENO : ends.output.number)
            }
        } catch {
            if error.code == EPIPE { return false }
            throw Failure(.unspecified, "the output can't be written", why: "\(error)")
        }
        connection.returnCredit(message.body.count, of: message.stream)
        return true
    }

    private func forwardResizes(_ stream: UInt32) -> (any Platform.Timer)? {
        try? loop.onSignal(SIGWINCH) { [self] in
            guard let size = TerminalMode.windowSize(STDOUT_FILENO) else { return }
            let resize = ExecResize {
                $0.rows = UInt32(size.rows)
                $0.columns = UInt32(size.columns)
            }
            connection.sendFrame(.execResize, stream: stream, resize.encoded())
        }
    }
}

extension FramedMessage {
    /// The exit code of the program whose stream this message ends.
    ///
    /// - Throws: the reason why the program could not be run, or was cut off.
    fileprivate func execExitCode() throws(Failure) -> Int32 {
        guard type == .execExit else { throw (try? Failure.decode(body)) ?? .unexpected }
        guard let exit = try? ExecExit.decode(body) else { return 125 }
        if let failure = exit.failure { throw failure }
        return exit.code
    }

    /// That reason, for a caller that has no use for the exit code.
    var execFailure: Failure? {
        do { _ = try execExitCode() } catch { return error }
        return nil
    }
}
