import Model
import SharedRules
import Store
import Wire

// The way out of an engine's network while `staysInEngineNetworks` holds.

extension NetworkRules {
    /// The advice includes a wait, since a node reports its routes only every few seconds.
    static func adviceToRemoveEngineNetwork(_ name: String, on owner: Node, _ store: ReplicatedStore) -> String {
        "scale its services to 0, remove network \(name) with the engine's own command on \(store.shownName(owner)), "
            + "run conclave network move \(name) ten seconds later, and deploy again"
    }
}
