import Bytes
import CLinux
import Glibc
import Model
import Platform

extension Loop {
    /// The process's own input, output or error output as a connection, whatever it is: a file, a terminal, a pipe.
    ///
    /// Reads or writes as `descriptor` was opened, on a thread, since the kernel can't watch a file, and making a
    /// terminal non-blocking would make it so for the shell too. `descriptor` is moved into the stream, and its flags
    /// stay untouched. An input closes as `ended`. Writing to an input, or pausing an output, has no effect.
    package func standardStream(_ descriptor: OwnedDescriptor, writes: Bool) throws(SystemError) -> any Connection {
        try StandardStream(self, descriptor.move(), writes: writes)
    }
}

/// A descriptor that is read or written by a thread, one piece after the other.
final class StandardStream: Connection {
    let peer: SocketAddress
    var credentials: Credentials? { nil }
    private(set) var pendingBytes = 0

    private let loop: Loop
    /// Closed only after the thread has ended, like `wake.read`: the thread has their numbers.
    private let descriptor: OwnedDescriptor
    private let writes: Bool
    private let worker: any SerialWorker
    /// Closed to make a waiting read give up.
    private let wake: (read: OwnedDescriptor, write: OwnedDescriptor)
    private var events: (any ConnectionEvents)?
    private var queue: [(bytes: Bytes, isSecret: Bool)] = []
    private var isPaused = true
    private var isBusy = false
    private var isClosing = false
    private var isClosed = false
    private var owesDrained = false

    /// The maximum number of bytes of one read.
    private static let readBytes = 65_536
    /// The stream fails when more bytes than this are unsent: its owner ignored `pendingBytes`.
    private static let queueBytes = 64 << 20
    /// Above this many pending bytes the writer gets `writesDrained` once they are sent.
    private static let drainBytes = 65_536

    init(_ loop: Loop, _ descriptor: OwnedDescriptor, writes: Bool) throws(SystemError) {
        self.loop = loop
        self.descriptor = descriptor
        self.writes = writes
        peer = .unix(path: "descriptor \(descriptor.number)")
        wake = try loop.openPipe()
        worker = loop.makeSerial(writes ? "output" : "input", bound: 2)
    }

    func startEvents(_ events: any ConnectionEvents) {
        precondition(self.events == nil, "a connection starts once")
        self.events = events
        resume()
    }

    func write(_ pieces: [Bytes]) { write(pieces, areSecret: false) }
    func write(wiping pieces: [Bytes]) { write(pieces, areSecret: true) }

    func pause() { isPaused = true }

    func resume() {
        isPaused = false
        submitRead()
    }

    private func write(_ pieces: [Bytes], areSecret: Bool) {
        guard writes, !isClosing, !isClosed else {
            if areSecret { pieces.forEach { $0.wipe() } }
            return
        }
        for piece in pieces where !piece.isEmpty {
            queue.append((piece, areSecret))
            pendingBytes += piece.count
        }
        if pendingBytes > Self.queueBytes {
            finishClosing(.failed(SystemError("write to", peer.description, code: ENOBUFS)))
        } else {
            if pendingBytes > Self.drainBytes { owesDrained = true }
            submitWrites()
        }
    }

    func endWriting() { close() }

    func close() {
        guard !isClosing, !isClosed else { return }
        isClosing = true
        if !writes || queue.isEmpty && !isBusy { finishClosing(.closed) }
    }

    func abort() { finishClosing(.closed) }

    // MARK: - Reading and writing

    private func submitRead() {
        guard !writes, !isBusy, !isPaused, !isClosed, events != nil else { return }
        isBusy = true
        let descriptor = descriptor.number
        let wake = wake.read.number
        worker.submit({ Self.readBlocking(descriptor, wake) }) { [self] taken in
            isBusy = false
            guard !isClosed else { return }
            switch taken {
            case .success(let bytes) where bytes.isEmpty: finishClosing(.ended)
            case .success(let bytes):
                events?.bytesReceived(bytes)
                submitRead()
            case .failure(let error): finishClosing(.failed(error))
            }
        }
    }

    private func submitWrites() {
        guard !isBusy, !isClosed, !queue.isEmpty else { return }
        isBusy = true
        let descriptor = descriptor.number
        let pieces = queue
        queue = []
        worker.submit({ Self.writeBlocking(pieces, descriptor) }) { [self] failure in
            isBusy = false
            guard !isClosed else { return }
            if let failure { return finishClosing(.failed(failure)) }
            for piece in pieces { pendingBytes -= piece.bytes.count }
            if !queue.isEmpty { return submitWrites() }
            if isClosing { return finishClosing(.closed) }
            if owesDrained {
                owesDrained = false
                events?.writesDrained()
            }
        }
    }

    /// Reads the next bytes; empty at the end of input, and when `wake` was closed.
    private static func readBlocking(_ descriptor: Descriptor, _ wake: Descriptor) -> Result<Bytes, SystemError> {
        var buffer = [UInt8](repeating: 0, count: readBytes)
        while true {
            let ready = cl_wait(descriptor, false, wake, -1)
            if ready == 0 { return .success(Bytes()) }
            let count = unsafe Glibc.read(descriptor, &buffer, buffer.count)
            if count >= 0 {
                buffer.removeLast(buffer.count - count)
                return .success(Bytes(buffer))
            }
            let code = errno
            // The terminal was hung up.
            if code == EIO, isatty(descriptor) == 1 { return .success(Bytes()) }
            if code != EINTR && code != EAGAIN {
                return .failure(SystemError("read", "descriptor \(descriptor)", code: code))
            }
        }
    }

    private static func writeBlocking(_ pieces: [(bytes: Bytes, isSecret: Bool)], _ descriptor: Descriptor)
        -> SystemError?
    {
        defer { for piece in pieces where piece.isSecret { piece.bytes.wipe() } }
        do throws(SystemError) {
            for piece in pieces { try StandardOutput.write(piece.bytes, to: descriptor) }
            return nil
        } catch { return error }
    }

    private func finishClosing(_ reason: CloseReason) {
        guard !isClosed else { return }
        isClosed = true
        pendingBytes = 0
        for piece in queue where piece.isSecret { piece.bytes.wipe() }
        queue = []
        wake.write.close()
        worker.finishThread { [self] in
            wake.read.close()
            descriptor.close()
        }
        loop.atEndOfTurn { [self] in
            let last = events
            events = nil
            last?.connectionClosed(reason)
        }
        loop.ensureTurnEnds()
    }
}
