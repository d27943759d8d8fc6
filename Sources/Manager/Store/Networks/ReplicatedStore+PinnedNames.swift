import Model
import Text

// On a local network the engine answers before we do, with any stack's containers. So a container gets lines in `/etc/hosts`
// for those of its own stack's names that a neighbour has too. The engine writes that file once, and the program may write
// to it, so the daemon leaves it alone: a task whose line has become wrong is replaced.

/// A line of `/etc/hosts` that leads a name to a service's virtual address.
struct PinnedName: Equatable {
    let address: UInt32
    let name: String

    /// A stack rarely shares more than a few names with its neighbours, and each line is stored with every task.
    static let maxRecorded = 64

    var line: String { "\(IPv4Address(address)) \(name)" }
}

extension StoredTask {
    var pins: [PinnedName] {
        pinnedNames.compactMap { line in
            let words = line.split(separator: " ", maxSplits: 1)
            guard words.count == 2, let address = IPv4Address(words[0]) else { return nil }
            return PinnedName(address: address.rawValue, name: String(words[1]))
        }
    }
}

extension ReplicatedStore {
    /// The lines of `/etc/hosts` that keep a container's own stack first.
    package func pinnedNames(of task: StoredTask) -> [String] {
        let local = (task.spec?.networkNames ?? []).filter { network(named: $0)?.isLocal != false }
        guard !local.isEmpty, !task.addresses.isEmpty, case let stack = stack(of: task.serviceID) else { return [] }
        var taken = Set(
            local.flatMap { name in services(naming: name, outside: [stack]).flatMap { $0.spec?.names(on: name) ?? [] }
            })
        // The task's own choices stay.
        let program = task.spec?.program ?? ProgramSpec()
        taken.subtract(
            (program.hosts.flatMap { $0.split(separator: " ") } + [program.hostname[...]]).map { $0.lowercased() })
        guard !taken.isEmpty else { return [] }
        return ownNames(of: task).filter { taken.remove($0.name) != nil }.map(\.line)
    }

    /// Records the lines of a task that has just got its addresses. A task that runs only once, such as a migration, is
    /// never interrupted for a name.
    func recordPinnedNames(of task: inout StoredTask, _ at: ApplyContext) {
        guard at.level >= FeatureLevel.pinnedNames, task.kind == .service, !task.isStep,
            task.spec?.restart?.condition != RestartCondition.none
        else { return }
        task.pinnedNames = Array(pinnedNames(of: task).prefix(PinnedName.maxRecorded))
    }

    /// The pinned names that the task's stack now has only at other addresses.
    ///
    /// A name that the stack has given up is not among them: a new task would get the neighbour's address for it.
    package func stalePinnedNames(of task: StoredTask) -> [String] {
        guard !task.pinnedNames.isEmpty else { return [] }
        let own = ownNames(of: task)
        return task.pins.filter { pin in !own.contains(pin) && own.contains { $0.name == pin.name } }.map(\.name)
    }

    /// The services of these stacks whose live tasks have pinned names, by ID.
    package func servicesWithPinnedNames(in stacks: Set<String>) -> [ServiceID] {
        guard !stacks.isEmpty else { return [] }
        return indexes.networks.pinningTasks.keys.filter { stacks.contains(stack(of: $0)) }.sorted()
    }

    /// The names of the task's own stack that have a virtual address on one of its networks, in the order of lookup.
    private func ownNames(of task: StoredTask) -> [PinnedName] {
        let stack = stack(of: task.serviceID)
        return networks(of: task.spec ?? TaskSpec()).filter { !$0.isLocal }.flatMap { network in
            services(naming: network.name).filter { $0.stack == stack }.flatMap { service -> [PinnedName] in
                guard let virtual = service.virtualAddresses.first(where: { $0.networkID == network.id }) else {
                    return []
                }
                let names = service.spec?.names(on: network.name) ?? []
                return names.map { PinnedName(address: virtual.address, name: $0) }
            }
        }
    }
}
