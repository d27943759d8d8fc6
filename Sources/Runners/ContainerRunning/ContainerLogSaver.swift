import Containers
import Meanings
import Model
import Platform
import Supervision

/// Copies an ended container's output from the engine to the task's log, where it outlives the container.
final class ContainerLogSaver {
    private let host: any Host
    private let file: LogFile
    private var done: ((EngineAnswer) -> Void)?
    private var reader: EngineLogs?
    private var timer: (any Platform.Timer)?
    private var isBegun = false

    /// Output that the engine has not sent within this time is lost, so that an ended task is not held up.
    private static let timeout = Duration.seconds(30)

    /// - Parameter done: receives the engine's error, if the output ended with one.
    init(_ host: any Host, _ file: LogFile, done: @escaping (EngineAnswer) -> Void) {
        self.host = host
        self.file = file
        self.done = done
    }

    func startSaving(_ engine: Engine, _ container: String, terminal: Bool) {
        timer = host.time.after(Self.timeout) { self.finishSaving(.done) }
        reader = EngineLogs(engine, container, LogQuery(), terminal: terminal) { self.handleLogEvent($0) }
    }

    private func handleLogEvent(_ event: EngineLogs.Event) {
        switch event {
        case .lines(let lines): saveLines(lines)
        case .ended: finishSaving(.done)
        case .failed(let error): finishSaving(.failure(error))
        }
    }

    /// The first lines replace any that were saved before: an earlier agent may not have finished.
    private func saveLines(_ lines: [LogLine]) {
        reader?.pause()
        let isFirst = !isBegun
        isBegun = true
        host.work.diskJob { [file] in
            if isFirst { file.clear() }
            file.append(lines)
        } done: { [self] in
            reader?.resume()
        }
    }

    private func finishSaving(_ answer: EngineAnswer) {
        timer?.cancel()
        reader?.stopReading()
        reader = nil
        done?(answer)
        done = nil
    }
}
