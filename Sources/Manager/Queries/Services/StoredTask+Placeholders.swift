import Meanings
import Model
import SharedRules
import Store

// The store keeps a task's spec with its placeholders, such as `{{.Node.Hostname}}`, so that all tasks of a service
// share one spec. A node needs the real values, so they are filled in when the task is sent.

extension StoredTask {
    /// The task as it is sent to its node, with placeholders filled in.
    ///
    /// - Parameter allowance: reduced by the work for the placeholders, even if they fail; in bytes of a plain spec.
    /// - Throws: `invalid` when the placeholders produce a value that no task may have.
    package func filled(_ store: ReplicatedStore, charging allowance: inout Int) throws(Failure) -> StoredTask {
        guard let program = spec?.program else { return self }
        var task = self
        task.spec?.program = try Placeholders(self, store.service(serviceID), on: store.node(nodeID))
            .filled(program, charging: &allowance)
        task.spec?.program?.spreadReaction()
        return task
    }
}
