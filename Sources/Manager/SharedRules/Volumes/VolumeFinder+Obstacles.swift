import Model
import Store

// A task waits for its data rather than start on an empty volume. This file decides whether the location that
// `VolumeFinder` has found keeps the task waiting, and tells the user why and how to end the wait.

extension VolumeFinder {
    /// Why no task can use the volume now, with its node and the possible fixes; `nil`: a task can use it.
    package func obstacle(to volume: String, at location: Location) -> Fault? {
        let place = PlaceName(volume)
        let waysOut = Self.waysOut(volume)
        let text: String
        switch location {
        case .anywhere, .unreported: return nil
        case .on(let node):
            if let (state, remedy) = absence(of: node) {
                text = "\(place) is on node \(node.name), which \(state); \(remedy), or \(waysOut)"
            } else if let writer = foreignWriter(of: volume, on: node) {
                text =
                    "container \(writer) writes to \(place) on node \(node.name), and two writers can destroy the data; "
                    + "stop it, or start beside it: conclave volume move \(volume) \(node.name)"
            } else {
                return nil
            }
        case .onRemoved(let name):
            text = "\(place) is on node \(name), which was removed; let that host join again, or \(waysOut)"
        case .missing(let node):
            text =
                "\(place) is no longer on node \(node.name); restore it there and confirm that with conclave volume move, "
                + "or \(waysOut)"
        case .replaced(let node):
            let empty =
                node.hasData(in: volume) ? "" : "; to start empty: conclave volume move --empty \(volume) \(node.name)"
            text =
                "\(place) on node \(node.name) is not the one that had the data; mount the right one, or, once this one "
                + "is complete, confirm it: conclave volume move \(volume) \(node.name)\(empty)"
        case .several(let nodes):
            text =
                "\(place) is on several nodes (\(Names.list(nodes.map(\.name).sorted()))); "
                + "name the one with the data: conclave volume move \(volume) NODE"
        }
        return Fault(.volumeAway, text: text)
    }

    /// A container outside the cluster that writes to the place. It holds back only a service's first start, since a
    /// backup container may have a place mounted for years.
    private func foreignWriter(of place: String, on node: Node) -> String? {
        guard let writer = node.facts(of: place)?.writer, !writer.isEmpty, !service.earlier.ignoresForeignWriters,
            service.kind == .service, store.dataPlaces.hasNeverWorked(service)
        else { return nil }
        let homes = store.volumeHomes.rows(under: place)
        return homes.contains { [service.name, ""].contains($0.service) && !$0.isLeft } ? nil : writer
    }

    /// The advice for data that is out of reach: move it, or start without it.
    package static func waysOut(_ volume: String) -> String {
        "copy the data and run conclave volume move \(volume) NODE, "
            + "or start without it: conclave volume move --empty \(volume)"
    }

    /// Why the node can't take the service's task, and what to do about that; `nil`: it can.
    private func absence(of node: Node) -> (state: String, remedy: String)? {
        if node.spec?.availability != .active {
            return (node.spec?.availability == .drain ? "is drained" : "is paused", "make it active")
        }
        guard node.takesTasks else { return ("is down", "bring it back") }
        return suits(node) ? nil : ("no longer meets the constraints", "give it its labels back")
    }
}
