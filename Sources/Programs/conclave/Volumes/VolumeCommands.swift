import CommandLine
import Meanings
import Model
import Text
import Wire

/// `conclave volume`.
enum VolumeCommands {
    static let group: Verb = Verb(
        "volume", "Show and change which nodes hold the data of volumes",
        discussion: """
            Show and change which nodes hold the data of volumes.

            A named volume is stored on one node's disk, and so is the folder of a writable bind mount, which goes by \
            its path here. A task that is their only user always runs on that node. Conclave never copies data, and \
            never removes a named volume or a folder; use "docker volume" or "podman volume" on the node for that.
            """,
        commands: [list, move], refusedCommands: DockerHabits.volume)

    private static let list: Verb = Verb(
        "ls", aliases: ["list"], "List the volumes and mounted folders on the nodes' disks",
        discussion: """
            List the volumes and mounted folders on the nodes' disks.

            HOME is the node on which the volume's task last ran, and to which it returns. A volume that several \
            replicas use has no home. FOUND ON lists the nodes that have a volume of that name, or content at that \
            path; nodes check that every ten seconds. Unnamed volumes are listed if they outlive their task.
            """,
        flags: [Flags.filter(["name": [.volumes]]), Flags.listFormat, Flags.full, Flags.quiet]
    ) { session throws(Failure) in
        var listing = Listing([
            .name(), .init("Home", "HOME"), .init("Nodes", "FOUND ON"), .init("Services", "SERVICES"),
            .init("Note", "NOTE", .below),
        ])
        for volume in try listVolumes(try session.filteredListRequest(), session) {
            let homes = Set(volume.homes.filter { !$0.isOpen }.compactMap(\.place?.nodeName))
            let left = volume.homes.lazy.compactMap(\.leftBehind).first.map {
                "the earlier data has stayed on \($0.nodeName)"
            }
            let unnamed = volume.kept.first.map {
                "unnamed: \($0.target) of task \($0.task)"
                    + ($0.isInUse ? "" : ", last used \(session.ago($0.until))")
                    + ($0.isWritten && $0.bytes > 0 ? ", \(Quantities.bytes(Int64(clamping: $0.bytes)))" : "")
                    + ($0.holder.map { ", last seen on \($0.nodeName)" } ?? "")
            }
            listing.append(
                id: volume.name.printable,
                [
                    "Name": .string(volume.name.printable),
                    "Home": .string(homes.sorted().joined(separator: ",").printable),
                    "Nodes": .string(volume.nodes.joined(separator: ",").printable),
                    "Services": .string(volume.services.joined(separator: ",")),
                    "Note": .string((volume.obstacle.isEmpty ? left ?? unnamed ?? "" : volume.obstacle).printable),
                ])
        }
        try listing.showListing(session)
        return 0
    }

    private static let move: Verb = Verb(
        "move", "Set the node that holds a volume's data, or accept an empty volume",
        discussion: """
            Set the node that holds a volume's data, or accept an empty volume.

            No data is copied. The command only sets where the volume's task runs from now on, and stops that task if \
            it is running elsewhere. The node must have a volume of that name, or content at that path, unless you pass \
            --empty. With --empty and no node, the task starts on any suitable node.

            The command also confirms a copy that you have restored, and lets a new service start although another \
            container writes to its data. With --empty, it gives up an unnamed volume whose node or disk is gone.
            """,
        examples: [
            Example("conclave volume move shop_db w2", "Use the copy that you have made on w2"),
            Example("conclave volume move --empty shop_cache", "Start without the data of a node that is lost"),
        ],
        flags: [.boolean("empty", nil, "Accept that the task may start on an empty volume")],
        arguments: [Argument("VOLUME", offering: [.volumes]), Argument("NODE", .optional, offering: [.nodes])]
    ) { session throws(Failure) in
        var change = ChangeVolume {
            $0.volume = session.parsed.arguments[0]
            $0.acceptsEmpty = session.parsed.has("empty")
        }
        if PlaceName(change.volume).isPath { change.volume = PlaceName.normalised(path: change.volume) }
        change.node = session.parsed.arguments.dropFirst().first ?? ""
        if !change.acceptsEmpty, !change.node.isEmpty { try awaitReport(of: change, session) }
        let before = try? listVolumes(session.objectRequest(change.volume), session).first
        _ = try session.askDaemon(.changeVolume(change))
        session.print(change.volume)
        if change.acceptsEmpty, let before, before.kept.isEmpty { warnOfCopies(of: before, on: change.node, session) }
        return 0
    }

    /// An earlier copy would be mistaken for the present data.
    private static func warnOfCopies(of volume: ShownVolume, on node: String, _ session: Session) {
        let homes = volume.homes.compactMap(\.place?.nodeName)
        let copies = volume.nodes.filter { node.isEmpty ? !homes.contains($0) : $0 == node }
        let place = PlaceName(volume.name)
        guard !copies.isEmpty else {
            if place.isPath {
                session.printWarning("a task starts only where \(place) exists; create it if it is missing")
            }
            return
        }
        session.printWarning(
            "a \(place) exists on \(copies.joined(separator: ", ")), and a task there would use its old data; to start empty, "
                + (place.isPath ? "empty it there" : "remove it there with docker volume rm or podman volume rm"))
    }

    /// Gives the node the time to report a volume that was copied there a moment ago.
    private static func awaitReport(of change: ChangeVolume, _ session: Session) throws(Failure) {
        _ = try listVolumes(session.objectRequest(change.volume), session)
        _ = try session.poll(for: .seconds(12)) { (ask) throws(Failure) in
            mayYetReport(change.volume, try ask(.listNodes(session.objectRequest(change.node))))
                ? "the node's report" : nil
        }
    }

    /// Not inlined, which would stop the optimiser of Swift 6.3.1.
    @inline(never)
    private static func mayYetReport(_ volume: String, _ reply: Reply) -> Bool {
        guard case .nodes(let list)? = reply.result else { return false }
        return list.nodes.compactMap(\.node).filter { !$0.hasData(in: volume) }.map(\.status?.state) == [.ready]
    }

    static func listVolumes(_ list: ListObjects, _ session: Session) throws(Failure) -> [ShownVolume] {
        guard case .volumes(let answer)? = try session.askDaemon(.listVolumes(list)).result else { throw .unexpected }
        return answer.volumes
    }
}
