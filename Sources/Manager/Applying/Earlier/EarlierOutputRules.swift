import Model
import Store

/// Drops the programs' output that stored failures quote, once, when the cluster reaches level 13.
///
/// Releases before level 13 could quote a value in a program's output: an encoded one, or one that the node had forgotten.
/// Nobody can tell any more which texts do, so none of them is kept.
enum EarlierOutputRules {
    static func dropEarlierOutputs(_ tx: inout Transaction) {
        for rollout in tx.store.rollouts.values.compactMap(withoutOutputs) { tx.putSilently(rollout) }
        for secret in tx.store.secrets.values.compactMap(withoutOutputs) { tx.putSilently(secret) }
        for service in tx.store.services.values where service.updateStatus?.fault?.isOfEngine != true {
            if let cut = withoutOutputs(service) { tx.putSilently(cut) }
        }
        for var task in tx.store.tasks.values where task.state != .rejected && task.status?.fault?.isOfEngine != true {
            guard let status = task.status, status != status.withOutputsDropped else { continue }
            task.status?.dropOutputs()
            tx.putSilently(task)
        }
    }

    /// `nil`: the row quotes no output.
    private static func withoutOutputs<Row: QuotingOutput & Equatable>(_ row: Row) -> Row? {
        let cut = row.withOutputsDropped
        return cut == row ? nil : cut
    }
}

extension Fault {
    /// Whether its output is an engine's message, and no program's.
    fileprivate var isOfEngine: Bool { reason.isOfNode || reason == .imageMissing }
}
