import Model
import Queries
import SharedRules
import Store

// MARK: - Entries that change only secrets and configs

extension Planner {
    /// Whether a change of these secrets and configs is a reason to plan.
    ///
    /// Most writes to a cluster change only a secret, and a plan after each would slow them down. Such a change matters in
    /// three cases: an old version may now be released, a signing key's overlap may have ended for tasks that must restart,
    /// or a deploy that is held back may have waited for the value.
    package static func isConcerned(byChangesOf sources: [Source], in store: ReplicatedStore) -> Bool {
        if sources.contains(where: store.rotationQueries.mayRelease) { return true }
        if sources.contains(where: { store.traits(of: $0).hasTwoRounds && store.hasFixedVersions($0) }) { return true }
        guard store.hasHeldServices else { return false }
        return store.heldServices.lazy.compactMap(store.service).contains { service in
            !awaitedSources(of: service, in: store).isDisjoint(with: sources)
        }
    }

    /// The secrets and configs that `DeployOrder` reads for a held service. A member of a set has its state in the set's head.
    private static func awaitedSources(of service: Service, in store: ReplicatedStore) -> Set<Source> {
        let deployed = (service.hold?.sources ?? []).map(\.source)
        let own = deployed + (service.spec?.task).secretIDs.map(Source.secret)
        let heads = own.compactMap { store.versioned($0) as? Secret }.map { store.head(of: $0).source }
        return Set(own + heads)
    }
}
