import ContainerRunning
import HTTP
import Text

/// Reports at once that Docker has had one of some events.
final class EngineEvents {
    private let filters: JSON
    private var stream: EngineCall?

    init(types: JSON, actions: JSON) { filters = ["type": types, "event": actions] }

    /// Opens the stream of events, unless it is open. Call this again after each list, since a stream ends with its engine.
    func followEvents(of engine: Engine, changed: @escaping () -> Void) {
        // Podman 4 has no events of networks.
        guard stream == nil, !engine.isPodman else { return }
        let request = HTTPRequest(.get, "events", query: [("filters", filters.text)])
        stream = engine.requestStream(request, silence: nil) { [weak self] event in
            switch event {
            case .head, .drained: break
            case .body: changed()
            case .ended, .failed: self?.stream = nil
            }
        }
    }

    func stopFollowing() { stream.take()?.cancel() }
}
