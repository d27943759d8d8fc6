import Bytes
import Glibc
import Linux
import Model
import Platform

/// A reader of the lines that programs in containers write to a pipe: tracks the newest value's number, who has read
/// it, and the longest silence.
///
/// A line is `NUMBER NAME`, where the name is the writer's own.
final class Beats: ConnectionEvents {
    /// The folder with the pipe, to be mounted.
    let folder: String
    /// The highest number read.
    private(set) var heard = -1
    /// The names of the programs that have written `heard`.
    private(set) var readers: Set<Substring> = []
    /// The longest gap between two reads since `begin`, in nanoseconds.
    private(set) var longestSilence: UInt64 = 0
    private var last = Clock.nanoseconds
    private var line = ""
    private var connection: (any Connection)?

    init(_ loop: Loop, folder: String) throws(Failure) {
        self.folder = folder
        let pipe = "\(folder)/pipe"
        unsafe mkdir(folder, 0o755)
        unsafe unlink(pipe)
        guard unsafe mkfifo(pipe, 0o666) == 0, unsafe chmod(pipe, 0o666) == 0 else {
            throw Failure(.unspecified, "no pipe can be made in \(folder)")
        }
        // Opened for writing too, so that the pipe does not reach its end while there is no container.
        let opened = unsafe open(pipe, O_RDWR | O_CLOEXEC)
        do throws(SystemError) {
            connection = try loop.openPipeStream(OwnedDescriptor(opened))
        } catch {
            throw Failure(.unspecified, "the pipe can't be read", why: "\(error)")
        }
        connection?.startEvents(self)
    }

    /// Counts silence from now on.
    func begin() {
        last = Clock.nanoseconds
        longestSilence = 0
    }

    func close() { connection?.abort() }

    // MARK: - Events

    func bytesReceived(_ bytes: Bytes) {
        let now = Clock.nanoseconds
        longestSilence = max(longestSilence, now - last)
        last = now
        for byte in bytes {
            guard byte == UInt8(ascii: "\n") else {
                line.unicodeScalars.append(Unicode.Scalar(byte))
                continue
            }
            let words = line.split(separator: " ")
            line = ""
            guard words.count == 2, let number = Int(words[0]), number >= heard else { continue }
            if number > heard {
                heard = number
                readers = []
            }
            readers.insert(words[1])
        }
    }

    func receivedEnd() {}
    func writesDrained() {}
    func connectionClosed(_ reason: CloseReason) {}
}
