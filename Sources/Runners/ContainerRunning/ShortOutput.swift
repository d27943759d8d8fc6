import Bytes
import Meanings
import Model
import Platform

/// Reads the whole output of an ended container, if that is only a few lines.
///
/// It reads from the start and stops early. Asked for a tail, Podman 4.3 drops the beginning of a line that was written in pieces.
final class ShortOutput {
    private let time: any Time
    private var done: (([String]) -> Void)?
    private var reader: EngineLogs?
    private var timer: (any Platform.Timer)?
    private var lines: [String] = []

    private static let maximumLines = 3
    /// An engine that hangs must not hold up the task's replacement.
    private static let timeout = Duration.seconds(5)

    /// - Parameter done: gets no lines if the output is longer, or can't be read, as with some log drivers.
    init(_ time: any Time, done: @escaping ([String]) -> Void) {
        self.time = time
        self.done = done
    }

    func startReading(_ engine: Engine, _ container: String, terminal: Bool) {
        timer = time.after(Self.timeout) { self.finishReading([]) }
        reader = EngineLogs(engine, container, LogQuery(), terminal: terminal) { self.handleLogEvent($0) }
    }

    private func handleLogEvent(_ event: EngineLogs.Event) {
        switch event {
        case .lines(let new) where lines.count + new.count > Self.maximumLines: finishReading([])
        case .lines(let new): lines += new.map { $0.data.text ?? "" }
        case .ended: finishReading(lines)
        case .failed: finishReading([])
        }
    }

    private func finishReading(_ lines: [String]) {
        timer?.cancel()
        reader?.stopReading()
        reader = nil
        done.take()?(lines)
    }
}
