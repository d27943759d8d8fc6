import Bytes
import Containers
import HTTP
import Model
import Platform
import Text

/// One pull, which may take any time as long as it advances. It is retained by its call until it is over.
final class ImagePull {
    private let engine: Engine
    private let time: any Time
    private var done: Engine.Answer<JSON>?
    private var call: EngineCall?
    private var timer: (any Platform.Timer)?
    private var progress = PullProgress()
    private var advanced: Moment

    /// A pull reports progress whenever it receives data.
    private static let patience = Duration.seconds(300)

    init(_ engine: Engine, _ time: any Time, done: @escaping Engine.Answer<JSON>) {
        self.engine = engine
        self.time = time
        self.done = done
        advanced = time.now
    }

    func startPull(_ request: HTTPRequest, credentials: SecretBox?) {
        call = engine.requestStream(request, silence: nil, credentials: credentials) { self.handleCallEvent($0) }
        watchProgress()
    }

    private func handleCallEvent(_ event: EngineCall.Event) {
        switch event {
        case .head(let head): progress.head = head
        case .body(let bytes):
            guard progress.parseProgress(bytes) else { return }
            advanced = time.now
            engine.pullAdvanced = advanced
        case .drained: break
        case .ended:
            let outcome = progress.outcome
            finishPull(outcome.map { progress.digest.map { JSON($0) } ?? .null })
        case .failed(let error): finishPull(.failure(error))
        }
    }

    /// Docker downloads three layers at a time for all pulls together, so a pull may have to wait for a slow one.
    private func watchProgress() {
        let deadline = (progress.isQueued ? engine.pullAdvanced : advanced) + Self.patience
        guard time.now < deadline else { return giveUp() }
        timer = time.after(deadline - time.now) { [weak self] in self?.watchProgress() }
    }

    /// A silent registry and a hung engine look alike here, and only the second is a fault of the node.
    private func giveUp() {
        call.take()?.cancel()
        engine.requestJSON(HTTPRequest(.get, "version")) { [self] answer in
            if case .failure(let error) = answer, error.isUnreachable { return finishPull(.failure(error)) }
            let reason = "the download has stalled for \(Self.patience.components.seconds) s"
            finishPull(.failure(.refused(status: 504, reason)))
        }
    }

    private func finishPull(_ answer: EngineAnswer) {
        timer?.cancel()
        call = nil
        done.take()?(answer)
    }
}
