import Wire

extension Node {
    /// `nil`: the node has not reported on the place since its daemon started.
    package func facts(of place: String) -> PlaceFacts? { description?.places?.rows.first { $0.name == place } }

    /// Whether the node has a volume of the name, or content at the path.
    package func hasData(in place: String) -> Bool {
        PlaceName(place).isPath ? facts(of: place)?.hasContent == true : hasPlace(place)
    }

    /// The paths at which the node has data, and those that lead elsewhere.
    package var folders: (local: [String], remote: [String]) {
        let rows = (description?.places?.rows ?? []).filter { PlaceName($0.name).isPath }
        return (rows.filter { $0.hasContent && !$0.isElsewhere }.map(\.name), rows.filter(\.isElsewhere).map(\.name))
    }

    /// Whether the node's report on a place is on its way.
    package func owesFacts(of place: String) -> Bool {
        guard status?.state == .ready, !isShuttingDown, !isLost, description?.places?.isCut == false else {
            return false
        }
        guard askedAt == .zero else { return true }
        guard facts(of: place) == nil else { return false }
        guard !PlaceName(place).isPath else { return true }
        // An engine that is known to fail may not answer for days. Its last list stands in until then.
        let fails = description?.recordedFaults.contains { [.engineFailed, .volumesUnlisted].contains($0.reason) }
        return description?.volumes?.local.contains(place) == true || owesVolumes && fails == false
    }

    /// Whether the node reports that a volume or a path leads to a server.
    package func hasShare(_ source: String) -> Bool {
        guard PlaceName(source).isPath else { return volumes?.remote.contains(source) == true }
        guard let facts = facts(of: source) else { return false }
        // Earlier releases do not tell a share from a socket or a device.
        return reportsKeptData ? facts.isShare : facts.isElsewhere
    }

    /// Whether the node's release examines kept volumes, and answers `askedAt`.
    package var reportsKeptData: Bool { !earlier.lacksKeptData && description?.places != nil }

    /// Whether the node has a container engine that has not listed its volumes since the daemon started.
    package var owesVolumes: Bool {
        guard let description, !description.earlier.listsNoVolumes else { return false }
        return description.volumes == nil && description.attributes[NodeDescription.engineAttribute] != nil
    }
}

extension PlaceFacts {
    /// Whether this is not the data that had `identity`.
    package func isOther(than identity: UInt64) -> Bool {
        identity != 0 && (!exists || self.identity != 0 && self.identity != identity)
    }
}

extension Node {
    /// The volumes that the node has last reported; `nil`: it never has.
    package var volumes: NodeVolumes? { description?.volumes ?? earlierVolumes }

    /// Whether the node has a volume of the name, or anything at the path.
    package func hasPlace(_ name: String) -> Bool {
        PlaceName(name).isPath ? facts(of: name)?.exists == true : volumes?.local.contains(name) == true
    }
}
