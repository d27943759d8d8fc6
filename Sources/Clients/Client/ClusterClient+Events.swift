import Meanings
import Model

extension ClusterClient {
    /// Passes on each event once, also through a restart of the daemon or a change to the next host.
    ///
    /// - Throws: `Failure` when no daemon of the cluster answers within `timeout`, or from `body`.
    package func followEvents(
        _ watch: WatchEvents, _ body: (EventList) throws(Failure) -> Void, interrupted: (Failure) -> Void
    ) throws(Failure) {
        var cursor = EventsCursor(watch)
        var cluster = ClusterID.none
        try followStream { heard throws(Failure) in
            let present = try localStatus().clusterID
            if cluster == .none { cluster = present }
            // Another cluster's indexes would be mistaken for those of events that were already seen.
            guard present == cluster || present == .none else {
                throw Failure(.conflict, "the daemon belongs to another cluster now", try: "conclave events")
            }
            try replies(to: .watchEvents(cursor.watch)) { reply throws(Failure) in
                guard case .events(let list)? = reply.result else { throw .unexpected }
                heard()
                try body(cursor.advance(over: list, at: reply.index))
            }
        } interrupted: { failure throws(Failure) in
            cursor.resumeStream()
            interrupted(failure)
        }
    }
}
