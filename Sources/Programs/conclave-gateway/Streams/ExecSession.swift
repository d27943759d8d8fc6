import Bytes
import Client
import DockerAPI
import HTTPServing
import Linux
import Meanings
import Model
import Platform
import Wire

/// A program in a task, joined to a client's connection. Each side is read no faster than the other takes.
final class ExecSession {
    private(set) var record: ExecRecord
    var onEnd: (() -> Void)?
    private let link: DaemonLink
    private let stream = HTTPStream()
    /// The request of a detached start, until the program runs.
    private var waiting: HTTPExchange?
    private var connection: ControlConnection?
    private var number: UInt32 = 0
    private var isRaw = false
    /// The credit that the daemon gets once the client has read.
    private var owedBytes = 0

    private static let inputBytes = 32 << 10
    /// Docker's exit code for a program that could not be run, or was lost.
    private static let failureCode: Int32 = 126

    init(_ record: ExecRecord, _ link: DaemonLink) {
        self.record = record
        self.link = link
    }

    var isRunning: Bool { record.isStarted && record.exitCode == nil }

    func resizeTerminal(_ size: ExecResize) {
        record.start.rows = size.rows
        record.start.columns = size.columns
        connection?.sendFrame(.execResize, stream: number, size.encoded())
    }

    func startProgram(for exchange: HTTPExchange, isDetached: Bool, isRaw: Bool) {
        let upgrades = !isDetached && exchange.header("upgrade") != nil
        guard upgrades || isDetached || !record.start.input else {
            return exchange.refuse(
                APIError(400, "AttachStdin needs the headers \"Connection: Upgrade\" and \"Upgrade: tcp\""))
        }
        self.isRaw = isRaw
        record.isStarted = true
        record.start.caller = exchange.caller
        record.start.detached = isDetached
        guard !isDetached else {
            waiting = exchange
            record.start.input = false
            return openExec()
        }
        stream.onOpen = { [self] in openExec() }
        stream.onInput = { [self] in passInput($0) }
        stream.onDrained = { [self] in returnCredit() }
        stream.onClosed = { [self] in clientLeft() }
        exchange.respond(type: OutputChannel.contentType, stream: stream, upgrades: upgrades)
    }

    /// As in Docker, the program keeps running, unless it would wait at a terminal or mistake partial input for all of
    /// it.
    private func clientLeft() {
        if connection != nil, !record.start.terminal, stream.hasAllInput || !record.start.input {
            return returnCredit()
        }
        endSession(.failure(Failure(.unavailable, "the client has gone")))
    }

    private func openExec() {
        let connection = link.openConnection()
        self.connection = connection
        number = connection.openStream { [self] result in
            do throws(Failure) { try passOn(result.get()) } catch { endSession(.failure(error)) }
        }
        connection.sendFrame(.execStart, stream: number, record.start.encoded())
        // People pass passwords in variables.
        record.start.environment = []
    }

    private func passInput(_ bytes: Bytes?) {
        guard record.start.input, let connection else { return }
        guard let bytes else {
            return connection.sendFrame(.execInput, stream: number, ExecInput { $0.end = true }.encoded())
        }
        for start in stride(from: 0, to: bytes.count, by: Self.inputBytes) {
            let input = ExecInput { $0.data = bytes.slice(start..<min(start + Self.inputBytes, bytes.count)) }
            connection.sendFrame(.execInput, stream: number, input.encoded())
        }
        bytes.wipe()
        paceInput()
    }

    private func paceInput() {
        guard let connection, connection.heldBytes(of: number) > Limits.initialCredit else {
            return stream.connection?.resume() ?? ()
        }
        stream.connection?.pause()
        link.loop.after(.milliseconds(5)) { self.paceInput() }
    }

    private func passOn(_ message: FramedMessage) throws(Failure) {
        switch message.type {
        case .execOutput:
            if let output = try? ExecOutput.decode(message.body), output.error ? record.showsErrors : record.showsOutput
            {
                stream.write((output.error ? OutputChannel.errors : .output).frame(output.data, isRaw: isRaw))
            }
            message.body.wipe()
            owedBytes += message.body.count
            if stream.pendingBytes == 0 { returnCredit() }
        case .execExit:
            guard let exit = try? ExecExit.decode(message.body) else { throw .unexpected }
            if let failure = exit.failure { throw failure }
            endSession(.success(exit.code))
        case .failure: throw (try? Failure.decode(message.body)) ?? .unexpected
        default: break
        }
    }

    private func returnCredit() {
        if owedBytes > 0 { connection?.returnCredit(owedBytes, of: number) }
        owedBytes = 0
    }

    private func endSession(_ result: Result<Int32, Failure>) {
        guard isRunning else { return }
        switch result {
        case .success(let code):
            record.exitCode = code
            waiting.take()?.respond(200, type: nil, [])
        case .failure(let failure):
            record.exitCode = Self.failureCode
            waiting.take()?.refuse(APIError(failure))
            stream.write(OutputChannel.output.frame("exec failed: \(failure.explanation)\r\n".utf8, isRaw: isRaw))
        }
        connection.take()?.closeConnection()
        stream.end()
        onEnd?()
    }
}
