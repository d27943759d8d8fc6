import Meanings
import Model
import SharedRules
import Store
import Text
import Wire

/// Finds the data that a stack's secret may be needed for, after the stack's services are gone.
///
/// The cluster can't see what a program has encrypted, or which password a database was set up with. So a secret that
/// `stack rm` keeps is presumed to open everything that its stack has written.
package struct StackData {
    let store: ReplicatedStore

    /// - Throws: `conflict` if the secret may be the only copy of a key for data that still exists.
    package func checkRemoval(of secret: Secret) throws(Failure) {
        // Apply refuses a data key, and a secret in use, with words of their own.
        guard secret.reasonToKeep != nil, !secret.traits.keepsValue, !secret.isObtained,
            store.users(of: secret.source).isEmpty, let stack = secret.spec?.labels[StackLabel.namespace],
            store.pastUses(of: secret.id).contains(where: { $0.owner == stack }),
            case let places = places(of: stack), !places.isEmpty
        else { return }
        throw Failure(
            .conflict, "secret \(secret.name) was not removed, since it may be the only copy",
            why: "the data of stack \(stack) may need it: \(Names.list(places).printable)",
            try: "if that data is gone, or does not need it: conclave secret rm --force \(secret.name)")
    }

    /// A silent node's last report stands. Nodes don't watch the folders of removed services, so those count as present.
    private func places(of stack: String) -> [String] {
        var found: Set<String> = []
        for (_, home) in store.volumeHomes where home.stack == stack && !home.isMissing {
            guard let node = store.node(at: home), !node.isLost else { continue }
            found.insert("\(home.volume) on \(store.shownName(node))")
        }
        for (_, node) in store.nodes where !node.isLost {
            for volume in node.description?.places?.kept ?? []
            where volume.isWritten && volume.task.hasPrefix("\(stack)_") {
                found.insert("\(volume.target) of \(volume.task) on \(store.shownName(node))")
            }
        }
        return found.sorted()
    }
}

extension ReplicatedStore {
    package var stackData: StackData { StackData(store: self) }
}
