import Meanings
import Model

// MARK: - Verifying before a restart
//
// A task that keeps its versions for life is sent the next ones only to verify them. They are staged, checked and
// discarded; the leader replaces the task once all of their lines say `verified`.

extension Agent {
    /// Begins the verification of a task's next versions, once nothing else is under way in its files.
    mutating func verifyNextVersions(of id: TaskID, _ effects: inout [Effect]) {
        guard var held = tasks[id], held.isReady, !held.isStopping, held.change == nil, !held.isStale, opening.isEmpty,
            case let new = held.files.unverifiedNext, !new.isEmpty,
            let versions = held.files.nextVersions?.map(\.offered)
        else { return }
        do throws(TaskTemplates.Refusal) { try fillTemplates(of: &held, versions) } catch {
            held.files.refuse(error.blamed(among: new), because: Fault(text: error.reason))
            return storeTask(held)
        }
        guard let files = files(of: held, versions) else { return }
        var change = FileChange(versions: versions, new: new)
        change.precedesRestart = true
        let jobs =
            certificateCheck(of: held, versions, changed: new.map(\.source))
            + FileChange.verifications(for: new.flatMap { held.files.references(to: $0.source) })
        held.generation += 1
        verifyOrPublish(change, jobs, files, of: &held, &effects)
        storeTask(held)
    }

    /// Ends a verification that nothing has refused. A check that this host had to defer runs in the replacement.
    func allowRestart(after change: FileChange, of held: inout HeldTask, _ effects: inout [Effect]) {
        held.files.editOffered(change.new) { $0.stage = .verified }
        held.change = nil
        effects.append(.discard(held.task.id))
    }
}
