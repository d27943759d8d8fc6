import ContainerRunning
import DockerJSON
import HTTP
import Meanings
import Model
import Networking
import Platform
import Supervision
import Text

/// Finds the attachable networks that have a guest, for `GuestQueries`.
///
/// A container counts from its creation, also while it is stopped: the rules must be there before its first query.
final class GuestWatch {
    private(set) var hosting: Set<NetworkID> = []
    var changed: () -> Void = {}

    private let host: any Host
    private let events = EngineEvents(
        types: ["container", "network"], actions: ["create", "destroy", "connect", "disconnect"])
    private var plan: NetworkPlan?
    private var engine: Engine?
    private var networks: [EngineNetwork] = []
    private var isLooking = false
    private var isLookDue = false

    init(host: any Host) { self.host = host }

    func followPlan(_ plan: NetworkPlan) {
        if exchange(&self.plan, with: plan)?.attachable != plan.attachable { lookForGuests() }
    }

    func followNetworks(_ networks: [EngineNetwork], of engine: Engine) {
        self.networks = networks
        self.engine = engine
        lookForGuests()
    }

    func stopFollowing() {
        engine = nil
        events.stopFollowing()
    }

    private func lookForGuests() {
        guard !isLooking else { return isLookDue = true }
        let attachable = plan?.attachable ?? []
        let watched = networks.filter { NetworkID($0.clusterID).map(attachable.contains) == true }
        guard let engine, engine.resolvesFromHost, !watched.isEmpty else {
            events.stopFollowing()
            return noteHosting([])
        }
        events.followEvents(of: engine) { [weak self] in self?.lookForGuests() }
        isLooking = true
        let filters: JSON = ["network": .array(watched.map { .string($0.name) })]
        let request = HTTPRequest(.get, "containers", "json", query: [("all", "1"), ("filters", filters.text)])
        engine.requestJSON(request) { [self] answer in
            isLooking = false
            if case .success(let list) = answer, self.engine != nil {
                let guests = (list.array ?? []).filter { $0["Labels"]?[EngineLabel.task] == nil }
                let joined = watched.filter { network in
                    guests.contains { $0["NetworkSettings"]?["Networks"]?[network.name] != nil }
                }
                noteHosting(Set(joined.compactMap { NetworkID($0.clusterID) }))
            }
            if exchange(&isLookDue, with: false) { lookForGuests() }
        }
    }

    private func noteHosting(_ found: Set<NetworkID>) {
        guard exchange(&hosting, with: found) != found, engine != nil, let plan else { return }
        // A pass may take longer than the guest's start. It follows all the same, and reports any failure.
        let load = HostCommand(["nft", "-f", "-"], text: GuestQueries(plan, hosting: found).text)
        HostPrograms(host: host).run(load) { [weak self] _ in self?.changed() }
    }
}
