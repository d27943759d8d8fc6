import Model
import Store

extension ClusterEvent {
    /// The event that reports a change to watchers.
    package init(_ change: Change) {
        self.init()
        index = change.index
        time = change.time
        event = change.action.word
        type = change.object.kind.word
        id = change.object.id
        name = change.name
        actor = change.actor
        state = change.state
        claims = change.claims
        let workload = Workload(storedName: change.name)
        guard [.service, .task].contains(change.object.kind), workload.kind == .grant else { return }
        type = change.object.kind == .service ? "grant" : "folder"
        name = workload.name
    }
}
