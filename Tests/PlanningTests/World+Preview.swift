import Applying
import Bytes
import Meanings
import Model
import Planning
import Store

@testable import PlanningSupport

extension World {
    /// What `--dry-run` would show for a command.
    func preview(_ command: Command) throws -> ChangePreview {
        let (after, changes) = try store.previewing(Proposal(command, at: now), sealed: [])
        return Preview.describe(changes, from: store, to: after, at: now, observed: observed)
    }
}
