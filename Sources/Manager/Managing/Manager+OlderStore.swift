import Logging
import Meanings
import Model
import Platform
import Store
import Wire

// A store may come from any release, but the leader's cores know only the previous release's level and their own. So a leader
// that finds an older store proposes nothing but the entry that raises it to the previous release's level.
//
// That entry needs only a majority. Older managers have no link, so none can be left behind unawares, and a dead manager could
// not be removed before the cores run. From there, `Reconciler` raises the level as in any upgrade.

extension Manager {
    var hasOlderStore: Bool { store.cluster != nil && store.level < FeatureLevel.previous }

    /// Proposes the entry, unless one is on its way. After a failure, it is proposed again a second later.
    func raiseOlderStore() {
        guard !isRaisingOlderStore else { return }
        isRaisingOlderStore = true
        let found = store.level
        let command = Command.raiseLevel(RaiseLevel { $0.level = FeatureLevel.previous })
        member.proposeEntry(Proposal(command, at: wallClock)) { [weak self] result in
            guard let self else { return }
            guard let failure = result.failure ?? (try? result.get())?.outcome.failure else {
                isRaisingOlderStore = false
                return logger.info("the state was raised from feature level \(found) to \(FeatureLevel.previous)")
            }
            logger.warning("the state is still at feature level \(found): \(failure.message)")
            environment.time.after(.seconds(1)) { [weak self] in self?.isRaisingOlderStore = false }
        }
    }
}
