import Model
import Text
import Wire

extension ReplicatedStore {
    /// The first of the warnings that nodes give about themselves. A worker chooses its own words, so they are cut.
    package var nodeWarnings: [String] {
        let warned = nodes.values.lazy.filter { $0.description?.warnings.isEmpty == false }
        let all = warned.flatMap { node in (node.description?.warnings ?? []).lazy.map { (node, $0) } }
        let first = Array(all.prefix(11))
        return first.prefix(10).map { "node \(shownName($0)): \($1.prefix(bytes: 400).printable)" }
            + (first.count > 10 ? ["nodes have more warnings: conclave status --local on each"] : [])
    }

    /// Versions that expire, rollouts that are paused, and credentials that can't be retired; one sentence each, and at
    /// most ten of a kind.
    package func versionWarnings(at time: Timestamp, observed: [TaskID: TaskStatus], ledger: [TaskID: [HeldVersion]])
        -> [String]
    {
        let expiring = expiringSources(at: time).lazy.compactMap(versioned).map { object in
            let end = object[version: object.completed]?.expires ?? .zero
            let date = Moments.timestamp(Int64(clamping: end.rawValue))
            return "\(object.source.kind) \(object.name) " + (end <= time ? "expired on \(date)" : "expires on \(date)")
        }
        let paused = activeRollouts.lazy.compactMap { rollouts[$0] }.filter { $0.state == .paused }.map {
            "the rollout of \($0.name) is paused: \($0.message)"
        }
        let unretired = dueHooks.lazy.compactMap { call -> String? in
            guard let secret = secrets[call.secret], let error = secret[version: call.version]?.hook?.error,
                !error.isEmpty
            else {
                return nil
            }
            return "the retire hook of \(secret.name)@\(call.version) failed \(error)"
        }
        let held = releasableSources.lazy.compactMap(versioned).compactMap { object -> String? in
            guard let due = nextRelease(of: object), due.adding(milliseconds: 60_000) < time,
                let task = taskBehind(on: object.source, observed: observed, ledger: ledger)
            else { return nil }
            return "the old versions of \(object.name) are kept because task \(task.name) is behind"
        }
        return Array(expiring.prefix(10)) + Array(paused.prefix(10)) + Array(unretired.prefix(10))
            + Array(held.prefix(10))
    }
}
