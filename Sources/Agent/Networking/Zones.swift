import Model
import NameService

/// Collects the names of the networks that a node is attached to.
struct Zones {
    private var places: [NetworkID: Int] = [:]
    private var zones: [NameTable.Zone] = []
    /// The names of services so far, each with its zone.
    private var serviceNames: Set<String> = []

    init(_ attached: [NetworkPlan.Attached], _ networks: [Network]) {
        for each in attached where !each.isIngress {
            places[each.id] = zones.count
            zones.append(NameTable.Zone(name: networks.first { $0.id == each.id }?.name ?? ""))
        }
    }

    func has(_ network: NetworkID) -> Bool { places[network] != nil }

    /// A task's own names answer before it is ready, or members of a cluster could not find each other to get ready.
    mutating func addTask(_ task: TaskEndpoint) {
        for each in task.addresses {
            guard let place = places[each.networkID] else { continue }
            if let name = task.names.first { zones[place].pointers[each.address] = "\(name).\(zones[place].name)" }
            guard task.state != .lost else { continue }
            for name in Set(task.names.map { $0.lowercased() }) {
                zones[place].records[name, default: []].append(each.address)
            }
        }
    }

    /// Tasks must be added first: a service's name replaces a host name that equals it, once a task is ready. Until then
    /// the virtual address would refuse the peers without which the task can't get ready.
    mutating func addService(_ service: ServiceNames, tasks: [UInt32]) {
        guard let place = places[service.networkID] else { return }
        for name in Set(service.names.map { $0.lowercased() }) {
            zones[place].records["tasks.\(name)", default: []] += tasks
            let key = "\(place) \(name)"
            if tasks.isEmpty, !serviceNames.contains(key), zones[place].records[name] != nil { continue }
            // Several services may share an alias.
            if serviceNames.insert(key).inserted { zones[place].records[name] = [] }
            zones[place].records[name, default: []] += service.virtualAddress == 0 ? tasks : [service.virtualAddress]
        }
    }

    /// The zone in which only one task finds the aliases of its links.
    private func zone(of links: [String], searching searched: [Int]) -> NameTable.Zone {
        var zone = NameTable.Zone()
        for link in links.compactMap(NameLink.init) {
            zone.records[link.alias] = searched.lazy.compactMap { zones[$0].records[link.name.lowercased()] }.first
        }
        return zone
    }

    func table(for tasks: [NetworkPlan.OwnTask], _ attached: [NetworkPlan.Attached], _ services: [ServiceEndpoint])
        -> NameTable
    {
        var (clients, zones) = ([NameTable.Client](), zones)
        let linking = services.filter { !$0.links.isEmpty }
        for own in tasks {
            var searched = own.task.networks.compactMap { $0.network.flatMap { places[$0.id] } }
            if let service = linking.first(where: { $0.serviceID == own.task.serviceID }) {
                zones.append(zone(of: service.links, searching: searched))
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
                    address: guests.base.rawValue, prefix: guests.prefix, zones: places[network.id].map { [$0] } ?? [],
                    forwards: !network.isInternal, servers: []))
        }
        return NameTable(zones: zones, clients: clients)
    }
}
