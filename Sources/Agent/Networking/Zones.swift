import DomainNames
import Meanings
import Model
import NameService

/// Collects the names of the networks that a node is attached to.
///
/// A task that meets other stacks searches its own stack's names on all its networks first, and then everybody's.
struct Zones {
    /// The names of one network, or those of one stack there. No alias or host name gets into the services' domain.
    private struct Names {
        var zone: NameTable.Zone
        /// The names of services so far.
        private var ofServices: Set<String> = []

        init(of network: String) { zone = NameTable.Zone(name: network) }

        mutating func addTask(_ names: Set<String>, at address: UInt32) {
            for name in names where !ServiceDomain.contains(name) { zone.records[name, default: []].append(address) }
        }

        mutating func addService(_ service: ServiceEndpoint, as names: Set<String>, at virtual: UInt32, tasks: [UInt32])
        {
            let answers = !tasks.isEmpty || virtual != 0 && service.hold?.hasHealthCheck == false
            // It has no form with `tasks.`, which is the name of another service.
            zone.records[ServiceDomain.name(of: service.name)] = virtual == 0 ? tasks : [virtual]
            for name in names where !ServiceDomain.contains(name) {
                zone.records["tasks.\(name)", default: []] += tasks
                if !answers, !ofServices.contains(name), zone.records[name] != nil { continue }
                // Several services may share an alias.
                if ofServices.insert(name).inserted { zone.records[name] = [] }
                zone.records[name, default: []] += virtual == 0 ? tasks : [virtual]
            }
        }
    }

    private var indices: [NetworkID: Int] = [:]
    private var shared: [Names] = []
    /// By stack, and then by the index in `shared`; only for the stacks of this node's tasks that need them.
    private var own: [String: [Int: Names]] = [:]
    private let services: [ServiceID: ServiceEndpoint]

    init(
        _ attached: [NetworkPlan.Attached], _ networks: [Network], _ services: [ServiceEndpoint],
        _ tasks: [NetworkedTask]
    ) {
        self.services = Dictionary(services.map { ($0.serviceID, $0) }) { first, _ in first }
        for each in attached where !each.isIngress {
            indices[each.id] = shared.count
            shared.append(Names(of: networks.first { $0.id == each.id }?.name ?? ""))
        }
        var stacks: [NetworkID: Set<String>] = [:]
        for service in services {
            for joined in service.networks { stacks[joined.networkID, default: []].insert(service.stack) }
        }
        let withPrivateNames = Set(services.filter { !$0.privateNames.isEmpty }.map(\.stack))
        for task in tasks {
            let ids = task.networks.compactMap(\.network?.id)
            guard let stack = self.services[task.serviceID]?.stack,
                withPrivateNames.contains(stack)
                    || ids.contains(where: { stacks[$0]?.subtracting([stack]).isEmpty == false })
            else { continue }
            for index in ids.compactMap({ indices[$0] }) {
                own[stack, default: [:]][index] = Names(of: shared[index].zone.name)
            }
        }
    }

    func has(_ network: NetworkID) -> Bool { indices[network] != nil }

    /// A task's own names answer before it is ready, or members of a cluster could not find each other to get ready.
    mutating func addTask(_ task: TaskEndpoint) {
        for each in task.addresses {
            guard let index = indices[each.networkID] else { continue }
            if let name = task.names.first {
                shared[index].zone.pointers[each.address] = "\(name).\(shared[index].zone.name)"
            }
            guard task.state != .lost else { continue }
            let names = Set(task.names.map { $0.lowercased() })
            shared[index].addTask(names.subtracting(task.privateNames), at: each.address)
            if let stack = services[task.serviceID]?.stack { own[stack]?[index]?.addTask(names, at: each.address) }
        }
    }

    /// Tasks must be added first: a service's name replaces a host name that equals it, once a task is ready. Until then
    /// the virtual address would refuse the peers without which the task can't get ready. A task without a health check
    /// needs no peer, so during a hold the name keeps leading to the virtual address.
    mutating func addService(_ service: ServiceEndpoint, on joined: ServiceNames, tasks: [UInt32]) {
        guard let index = indices[joined.networkID] else { return }
        let names = Set(joined.names.map { $0.lowercased() })
        shared[index].addService(
            service, as: names.subtracting(service.privateNames), at: joined.virtualAddress, tasks: tasks)
        own[service.stack]?[index]?.addService(service, as: names, at: joined.virtualAddress, tasks: tasks)
    }

    func table(for tasks: [NetworkPlan.OwnTask], _ attached: [NetworkPlan.Attached]) -> NameTable {
        var clients = [NameTable.Client]()
        var zones = shared.map(\.zone)
        var ownIndices = [String: [Int: Int]]()
        for (stack, all) in ownZones.sorted(by: { $0.key < $1.key }) {
            for (index, names) in all.sorted(by: { $0.key < $1.key }) {
                ownIndices[stack, default: [:]][index] = zones.count
                zones.append(names.zone)
            }
        }
        for own in tasks {
            let service = services[own.task.serviceID]
            var searched = own.task.networks.compactMap { $0.network.flatMap { indices[$0.id] } }
            if let first = service.flatMap({ ownIndices[$0.stack] }) {
                searched = searched.compactMap { first[$0] } + searched
            }
            for (index, zone) in searched.enumerated() where service == nil && hasOthers(zone, than: own.task) {
                zones.append(Self.withoutShortNames(zones[zone]))
                searched[index] = zones.count - 1
            }
            if let links = service?.links, !links.isEmpty {
                zones.append(Self.zone(of: links, searching: searched.map { zones[$0] }))
                searched.insert(zones.count - 1, at: 0)
            }
            clients += own.members.map {
                NameTable.Client(
                    address: $0.address.rawValue, prefix: 32, zones: searched, forwards: own.isOutward,
                    servers: own.task.nameServers)
            }
        }
        for network in attached where network.isAttachable {
            let guests = network.subnet.guests
            clients.append(
                NameTable.Client(
                    address: guests.base.rawValue, prefix: guests.prefix, zones: indices[network.id].map { [$0] } ?? [],
                    forwards: !network.isInternal, servers: []))
        }
        return NameTable(zones: zones, clients: clients)
    }

    /// Whether a network has services of another stack than that of a task whose service is gone.
    private func hasOthers(_ index: Int, than task: NetworkedTask) -> Bool {
        services.values.contains { other in
            !other.stack.isEmpty && !task.serviceName.hasPrefix(other.stack + "_")
                && other.networks.contains { indices[$0.networkID] == index }
        }
    }

    /// While a removed stack's tasks stop, the short names that it had must not fall to a neighbour.
    private static func withoutShortNames(_ zone: NameTable.Zone) -> NameTable.Zone {
        var zone = zone
        zone.records = zone.records.filter { $0.key.trimmingPrefix("tasks.").contains(where: "._".contains) }
        return zone
    }

    /// A service's host name is its stack's also while no task has it.
    private var ownZones: [String: [Int: Names]] {
        var own = own
        for service in services.values where !service.hostname.isEmpty && !ServiceDomain.contains(service.hostname) {
            for index in service.networks.compactMap({ indices[$0.networkID] }) {
                own[service.stack]?[index]?.zone.records[service.hostname.lowercased(), default: []] += []
            }
        }
        return own
    }

    /// The zone in which only one task finds the aliases of its links.
    private static func zone(of links: [String], searching searched: [NameTable.Zone]) -> NameTable.Zone {
        var zone = NameTable.Zone()
        for link in links.compactMap(NameLink.init) {
            zone.records[link.alias] = searched.lazy.compactMap { $0.records[link.name.lowercased()] }.first
        }
        return zone
    }
}
