import Model
import Queries
import SharedRules
import Store
import Wire

// A new task needs a few facts that its service's spec does not have: whether it is a migration, whether a node with the
// wrong processor may pass it on to another node, and which image its tag stands for. A tag can move at any time, and all
// replicas should still run the same image.

extension Orchestrator {
    /// The facts that take a search to find. They are found once for all the tasks that a plan gives to a service.
    struct NewTaskTraits {
        var isMigration: Bool
        var suitsSeveralProcessors: Bool
        /// The image that the service has run elsewhere, for a position that has not run the spec yet.
        var image: EarlierImage?
    }

    /// Adds these facts to a new task.
    ///
    /// - Parameter earlier: the tasks of the same position, oldest first.
    mutating func addTraits(to task: inout StoredTask, of service: Service, after earlier: [StoredTask]) {
        guard service.kind != .grant else { return }
        let traits = newTask ?? findTraits(of: service)
        newTask = traits
        task.isStep = traits.isMigration
        // A task is not passed on twice in a row, so that an image which no node can run fails as usual.
        task.mayPassOn =
            traits.suitsSeveralProcessors && task.slot > 0 && earlier.last?.hadWrongProcessor != true
        task.earlierImage = latestImage(among: earlier, of: service) ?? traits.image
    }

    private func findTraits(of service: Service) -> NewTaskTraits {
        let mayBeMigration = service.spec?.runsOnce == true && service.spec?.job?.isOneOff != true
        let tasks = service.lacksDigest ? view.store.tasks(of: service.id).byAge : []
        return NewTaskTraits(
            isMigration: mayBeMigration && view.store.awaitedMigrations.isAwaited(service),
            suitsSeveralProcessors: view.store.suitsSeveralProcessors(service),
            image: latestImage(among: tasks, of: service) ?? service.fallbackImage)
    }

    private func latestImage(among tasks: [StoredTask], of service: Service) -> EarlierImage? {
        guard service.lacksDigest else { return nil }
        return tasks.reversed().lazy.compactMap { [view] in service.earlierImage(after: $0, view.status($0)) }.first
    }

    /// Pins a service's tag to the digest that the first node has fetched for it, so that all other nodes run the same
    /// image.
    mutating func pinImage(_ service: Service) {
        guard service.awaitsDigest, let revision = service.meta?.specRevision else { return }
        for task in view.store.tasks(of: service.id) {
            let status = view.status(task)
            let ahead = status.nextRevision >= revision && !status.nextDigest.isEmpty ? status.nextDigest : nil
            guard let digest = task.serviceRevision == revision ? status.fetchedDigest : ahead else { continue }
            let pin = ImagePin {
                $0.serviceID = service.id
                $0.specRevision = revision
                $0.digest = digest
            }
            return plan.pins.append(pin)
        }
    }
}
