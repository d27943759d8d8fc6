import Model
import Store

/// Decides when a manager dials each of the others that it has no link to.
///
/// The manager with the lower node ID dials at once. The other one dials only if that does not happen.
package struct ManagerDialler {
    private var dueAt: [NodeID: Moment] = [:]

    package init() {}

    /// The managers to dial now.
    ///
    /// - Parameters:
    ///   - remembered: the managers that this node last heard of, also through its agent.
    ///   - linkedAddresses: the addresses of managers with an open link; a newer manager may be at an old one's.
    package mutating func dueManagers(
        remembered: [ManagerAddress], linkedAddresses: [String], _ view: some ManagerView
    ) -> [ManagerAddress] {
        let (identity, now) = (view.identity, view.now)
        var wanted = view.store.managerAddresses
        // Without a leader the table may be out of date: all managers in it may have been replaced.
        if !view.isLed { wanted += remembered.filter { known in !wanted.contains { $0.nodeID == known.nodeID } } }
        dueAt = dueAt.filter { node, _ in wanted.contains { $0.nodeID == node } }
        var due: [ManagerAddress] = []
        for manager in wanted
        where !view.isReachable(manager.nodeID) && !manager.address.isEmpty && manager.address != identity.address {
            let isFirst = identity.nodeID < manager.nodeID
            guard let moment = dueAt[manager.nodeID] else {
                dueAt[manager.nodeID] = now + (isFirst ? .zero : .milliseconds(400))
                continue
            }
            guard now >= moment, !linkedAddresses.contains(manager.address) else { continue }
            dueAt[manager.nodeID] = now + .milliseconds(isFirst ? 300 : 1500)
            due.append(manager)
        }
        return due
    }
}
