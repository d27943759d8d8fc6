import Bytes
import Client
import Glibc
import Linux
import Model
import Platform
import Wire

// MARK: - Programs inside tasks

struct ExecResult {
    var code: Int32 = 125
    var output = ""
    var errors = ""
}

extension ClusterClient {
    /// Runs a program inside a task until it ends, or is detached, and returns its exit code.
    ///
    /// - Parameter isInterrupted: is asked now and then whether to stop waiting; the result is then 125.
    /// - Throws: `Failure` when the program could not be run; the shell sees exit code 125, 126 or 127.
    func exec(_ start: ExecStart, isInterrupted: () -> Bool = { false }) throws(Failure) -> Int32 {
        let stream = openStream()
        var mode = try Self.rawMode(for: start)
        connection.sendFrame(.execStart, stream: stream, start.encoded())
        let resizing = start.terminal ? forwardResizes(stream) : nil
        let input = start.input ? readInput(stream) : nil
        defer {
            mode.take()?.restore()
            resizing?.cancel()
            input?.connection?.abort()
            closeStream(stream)
        }
        while true {
            guard let message = try nextMessage(stream, unless: isInterrupted) else { return 125 }
            switch message.type {
            case .execOutput:
                // The exit code of a program that writes to a closed pipe.
                if try !writeExecOutput(message) { return 128 + SIGPIPE }
            case .execExit:
                if let failure = input?.failure {
                    throw Failure(
                        .unspecified, "standard input can't be read, so exec killed its program", why: "\(failure)")
                }
                guard let exit = try? ExecExit.decode(message.body) else { return 125 }
                if let failure = exit.failure { throw failure }
                return exit.code
            case .failure:
                throw (try? Failure.decode(message.body)) ?? Failure(.unspecified, "the task can't be reached")
            default: break
            }
        }
    }

    /// Runs a program with a short input, and collects the beginning of its output.
    func exec(_ given: ExecStart, input: Bytes) throws(Failure) -> ExecResult {
        let stream = openStream()
        defer { closeStream(stream) }
        var (start, result) = (given, ExecResult())
        start.input = true
        connection.sendFrame(.execStart, stream: stream, start.encoded())
        connection.sendFrame(.execInput, stream: stream, ExecInput { ($0.data, $0.end) = (input, true) }.encoded())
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
            case .execExit:
                let exit = try? ExecExit.decode(message.body)
                if let failure = exit?.failure { throw failure }
                result.code = exit?.code ?? result.code
                return result
            case .failure:
                throw (try? Failure.decode(message.body)) ?? Failure(.unspecified, "the task can't be reached")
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
    private func writeExecOutput(_ message: FramedMessage) throws(Failure) -> Bool {
        // A program may print a secret, so its output is wiped as soon as it has been passed on.
        defer { message.body.wipe() }
        guard let output = try? ExecOutput.decode(message.body) else { return true }
        do throws(SystemError) {
            try StandardOutput.write(output.data, to: output.error ? STDERR_FILENO : STDOUT_FILENO)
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

    private func readInput(_ stream: UInt32) -> InputPump? {
        guard let source = try? loop.standardStream(.standardInput, writes: false) else { return nil }
        let pump = InputPump(
            kill: { [self] in
                connection.sendFrame(.execSignal, stream: stream, ExecSignal { $0.number = UInt32(SIGKILL) }.encoded())
            }
        ) { [self] data, isEnd in
            let input = ExecInput {
                $0.data = data
                $0.end = isEnd
            }
            connection.sendFrame(.execInput, stream: stream, input.encoded())
            return connection.heldBytes(of: stream) > Limits.initialCredit
        }
        pump.connection = source
        source.startEvents(pump)
        pump.resumeWhenDrained(loop) { [self] in connection.heldBytes(of: stream) > 0 }
        return pump
    }
}

/// Passes standard input on, no faster than the task takes it.
private final class InputPump: ConnectionEvents {
    var connection: (any Connection)?
    private let pass: (Bytes, Bool) -> Bool
    private let kill: () -> Void
    private var isPaused = false
    /// The error that cut the input short, if any.
    private(set) var failure: SystemError?

    init(kill: @escaping () -> Void, _ pass: @escaping (Bytes, Bool) -> Bool) {
        self.kill = kill
        self.pass = pass
    }

    func bytesReceived(_ bytes: Bytes) {
        // Each frame holds a copy, which the channel owns.
        defer { bytes.wipe() }
        var offset = 0
        while offset < bytes.count {
            let end = min(offset + 32_768, bytes.count)
            if pass(bytes.slice(offset..<end), false), !isPaused {
                isPaused = true
                connection?.pause()
            }
            offset = end
        }
    }

    /// Resumes reading once the held bytes have been sent.
    func resumeWhenDrained(_ loop: Loop, isHeld: @escaping () -> Bool) {
        loop.after(.milliseconds(10)) { [weak self] in
            guard let self else { return }
            if isPaused, !isHeld() {
                isPaused = false
                connection?.resume()
            }
            resumeWhenDrained(loop, isHeld: isHeld)
        }
    }

    func receivedEnd() {}
    func writesDrained() {}
    func connectionClosed(_ reason: CloseReason) {
        // Input that is not open for reading, as under `nohup`, is empty rather than truncated.
        guard case .failed(let error) = reason, error.code != EBADF else { return _ = pass(Bytes(), true) }
        // A program that took this error for the end of input would continue with partial data.
        failure = error
        kill()
    }
}
