import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

extension RequestPlanner {
    func listVolumes(_ list: ListObjects, _ page: inout Page) throws(Failure) -> VolumeList {
        let filters = try Filters(list.filters, known: ["name"])
        var all = OrderedMap<PageID, ShownVolume>()
        for volume in ShownVolumes.all(in: store) where rights?.sees(volume) != false {
            all[ReplicatedStore.pageID(ofName: volume.name)] = volume
        }
        var answer = VolumeList()
        answer.volumes = try page.rows(of: all, named: list.references) { name throws(Failure) in
            guard let volume = all[ReplicatedStore.pageID(ofName: name)] else {
                throw Failure(.notFound, "volume \(name.quoted) not found", try: "conclave volume ls").because(
                    .noSuchObject)
            }
            return volume
        } accept: { volume in
            filters.matchObject(id: "", name: volume.name, labels: nil)
        } row: { volume in
            var shown = volume
            shown.nodes = Self.shortened(volume.nodes.sorted())
            shown.services = Self.shortened(volume.services.sorted())
            shown.homes = volume.homes.prefix(fitting: Page.bytes)
            return shown
        }
        return answer
    }

    func plan(_ lost: DeclareLost) throws(Failure) -> Planned {
        let fits = lost.nodes.allSatisfy { $0.utf8.count <= StoreLimits.addressBytes }
        guard fits, lost.nodes.count <= StoreLimits.absentNodes else {
            throw Failure(
                .invalid, "too many nodes are named, or a name is too long",
                try: "name at most \(StoreLimits.absentNodes) at a time")
        }
        var command = DeclareLost()
        command.nodes = lost.nodes
        command.acceptsEmpty = lost.acceptsEmpty
        return Planned(command: .declareLost(command))
    }

    func plan(_ change: ChangeVolume) throws(Failure) -> Planned {
        let isPath = PlaceName(change.volume).isPath
        guard isPath || Names.isVolume(change.volume) else {
            throw Failure(.invalid, "\(change.volume.quoted) is not the name of a volume", try: "conclave volume ls")
        }
        var command = MoveVolume { $0.volume = isPath ? PlaceName.normalised(path: change.volume) : change.volume }
        command.acceptsEmpty = change.acceptsEmpty
        guard !change.node.isEmpty else {
            guard change.acceptsEmpty else {
                throw Failure(
                    .invalid, "no node is named",
                    try: "name the node with the data, or accept an empty volume with --empty")
            }
            return Planned(command: .moveVolume(command))
        }
        let node = try store.findNode(change.node)
        guard change.acceptsEmpty || node.hasData(in: command.volume) else {
            throw Failure(
                .conflict, "node \(node.name) does not report \(isPath ? "data in " : "")\(PlaceName(command.volume))",
                why: "Conclave copies no data, so a task would start there on an empty volume",
                try: "copy the data there first, or accept an empty volume with --empty")
        }
        command.nodeID = node.id
        return Planned(command: .moveVolume(command))
    }
}
