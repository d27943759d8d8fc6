import Model
import SharedRules
import Store

// A registry login that its user could not try waits as an *untried* version beside the stored one, until a node's
// image pull shows whether it works. These queries say which nodes get it.

extension ReplicatedStore {
    /// The untried version of a registry login, if the node is recorded as allowed to receive it.
    package func untriedLogin(_ id: SecretID, for node: NodeID) -> UInt64? {
        guard let number = secrets.shared(id)?.value.untriedVersion,
            exposures[CompositeKey(id, node)]?.versions.contains(where: { $0.contains(number) }) == true
        else { return nil }
        return number
    }

    /// The untried version to send to a node together with a task's stored login. There is none if the task also has
    /// that secret as a file, since no file ever holds both logins.
    package func untriedLogin(beside value: SourceVersion, of task: TaskID, for node: NodeID) -> UInt64? {
        guard let number = untriedLogin(value.secretID, for: node), secrets[value.secretID]?.completed == value.version,
            tasks[task]?.spec.files.contains(where: { $0.source == value.source }) == false
        else { return nil }
        return number
    }
}
