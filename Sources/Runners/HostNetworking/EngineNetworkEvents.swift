import ContainerRunning
import HTTP
import Text

/// Reports at once that Docker has created or removed a network.
///
/// A name that an engine uses becomes a local network. If the managers learnt of a removal only from the periodic list,
/// a stack that is deployed right after `docker compose down` would get one.
final class EngineNetworkEvents {
    private var stream: EngineCall?

    /// Opens the stream of events, unless it is open. Call this again after each list, since a stream ends with its engine.
    func followEvents(of engine: Engine, changed: @escaping () -> Void) {
        // Podman 4 has no such events.
        guard stream == nil, !engine.isPodman else { return }
        let filters: JSON = ["type": ["network"], "event": ["create", "destroy"]]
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
