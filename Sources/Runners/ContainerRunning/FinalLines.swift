import Bytes
import Model
import Platform

/// Reads the last lines of an ended container: enough to tell whether it has written exactly one.
final class FinalLines {
    private let time: any Time
    private var done: (([String]) -> Void)?
    private var reader: EngineLogs?
    private var timer: (any Platform.Timer)?
    private var lines: [String] = []

    private static let count = 3
    /// An engine that hangs must not hold up the task's replacement.
    private static let timeout = Duration.seconds(5)

    /// - Parameter done: gets no lines if the output can't be read, as with some log drivers.
    init(_ time: any Time, done: @escaping ([String]) -> Void) {
        self.time = time
        self.done = done
    }

    func startReading(_ engine: Engine, _ container: String, terminal: Bool) {
        var query = LogQuery()
        query.tail = UInt64(Self.count)
        timer = time.after(Self.timeout) { self.finishReading([]) }
        reader = EngineLogs(engine, container, query, terminal: terminal) { self.handleLogEvent($0) }
    }

    private func handleLogEvent(_ event: EngineLogs.Event) {
        switch event {
        case .lines(let new): lines += new.prefix(Self.count - lines.count).map { $0.data.text ?? "" }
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
