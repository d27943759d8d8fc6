import Model
import Store

extension ClusterEvent {
    /// The event that reports a change to watchers.
    package init(_ change: Change, in store: ReplicatedStore) {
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
        switch change.object {
        case .task: stack = store.stack(of: change.service)
        case .rollout(let id):
            // A rollout is named after its first step.
            stack = store.rollouts[id]?.steps.first.flatMap { store.versioned($0.source) }?.stack ?? ""
        default: stack = change.stack
        }
        let workload = Workload(storedName: change.name)
        guard [.service, .task].contains(change.object.kind), workload.kind == .grant else { return }
        type = change.object.kind == .service ? "grant" : "folder"
        name = workload.name
    }
}
