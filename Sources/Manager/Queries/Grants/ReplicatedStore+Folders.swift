import Meanings
import Model
import SharedRules
import Store

// How a grant's folders take part in rollouts and rotations.
//
// A folder is stored as a task, but the programs that use it, its *consumers*, are not run by Conclave. So having the
// new files is not enough: a consumer may refuse them, or keep using an old credential. These queries add that to what
// the *ledger*, the leader's list of the versions that each task holds, says.

extension ReplicatedStore {
    /// Whether a folder is behind or has failed for a reason that the ledger's lines for `sources` don't show. `nil`:
    /// those lines decide, or the task is not a folder.
    func folderVerdict(of sources: Set<Source>, by task: StoredTask, _ status: TaskStatus, ledger: [HeldVersion])
        -> DeliveryStatus?
    {
        guard task.kind == .grant else { return nil }
        guard condition(of: task.nodeID)?.isDown == false else { return .behind("its node is down") }
        guard let folder = status.folder else { return .behind("its node has not reported its consumers") }
        for failed in folder.failedWith where sources.contains(failed.source) {
            guard let rollout = versioned(failed.source).flatMap({ activeRollout(of: $0) }),
                rollout.attempt == failed.attempt
            else { continue }
            return .failed(folder.fault ?? Fault())
        }
        guard folder.revision != task.serviceRevision else { return nil }
        // A folder that has refused a new file of its grant can't show any other change.
        let refused = ledger.first { $0.stage == .failed && $0.shown == 0 }
        if let obstacle = refused?.obstacle { return .obstructed(obstacle) }
        return refused?.fault.map(DeliveryStatus.failed) ?? .behind("the change of its grant is under way")
    }

    /// The secrets whose old credentials are kept for a folder, since its consumers are not notified of changes.
    package func sourcesKept(for folder: StoredTask) -> Set<Source> {
        let kept = folder.spec.secretIDs.compactMap { secrets[$0] }.filter { secret in
            secret.oldCredentials.contains(where: folder.mayHaveConsumer)
                && credentialNeeds.isUnnotified(folder.spec, of: secret.source)
        }
        return Set(kept.map(\.source))
    }
}

extension StoredTask {
    /// Since when a grant's folder and its predecessors have failed; `nil`: it has not failed.
    package var failureStart: Timestamp? {
        guard state == .failed || state == .rejected, let status else { return nil }
        return status.started == .zero ? failingSince.unlessZero ?? status.since : status.since
    }
}
