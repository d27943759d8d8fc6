import Dispatching
import Managing
import Model
import NodeAgent
import Raft
import Sealing
import Store

/// The states of a daemon's cores, for simulations and tests to compare.
///
/// Frequent readers should go through `member` and `agent`: each copy of a core costs dozens of references.
extension Daemon {
    package var inspectedNode: NodeID? { node?.identity.nodeID }
    package var inspectedKeys: KeyHolder? { node?.holder }
    /// `nil` while the daemon keeps no log.
    package var member: Member? { node?.manager?.member }
    package var consensus: Consensus? { member?.consensus }
    package var store: ReplicatedStore? { member?.store }
    /// `nil` while the node does not lead.
    package var leadership: Leadership? { node?.manager?.leadership }
    package var lease: Duration? { node?.manager?.leadership?.dispatcher.lease }
    /// The status that was reported to the leader for a task that has not ended.
    package func observed(_ task: TaskID) -> TaskStatus? { node?.manager?.leadership?.dispatcher.observed[task] }
    /// `nil` before the tasks of an earlier agent are known.
    package var agent: AgentDriver? { node?.inspectedAgent }
}
