import Bytes
import Model
import Wire

extension ReplicatedStore {
    /// Every place that a node reports, a service names, or that has a home; by name.
    package var shownVolumes: [ShownVolume] {
        var shown: [String: ShownVolume] = [:]
        for (key, home) in volumeHomes where !home.isLeft || !PlaceName(key.first).isPath || hasHolder(key.first) {
            shown[key.first, default: ShownVolume()].homes.append(home)
        }
        for (_, node) in nodes {
            for kept in node.description?.places?.kept ?? [] {
                shown[kept.name, default: ShownVolume()].nodes.append(node.name)
                shown[kept.name]?.kept.append(kept)
            }
        }
        for record in servicesWithKeptVolumes.flatMap(\.keptVolumes) where shown[record.name]?.kept.isEmpty != false {
            shown[record.name, default: ShownVolume()].kept.append(record)
        }
        for (_, service) in services where service.hasMounts {
            let finder = VolumeFinder(self, for: service)
            for data in slotData(of: service) {
                for volume in data.ownPlaces + data.sharedPlaces.filter({ !PlaceName($0).isPath })
                where shown[volume]?.services.last != service.name {
                    shown[volume, default: ShownVolume()].services.append(service.name)
                }
                for volume in data.ownPlaces {
                    guard let fault = finder.obstacle(to: volume, at: finder.locate(volume)) else { continue }
                    shown[volume]?.obstacle = fault.text
                }
            }
        }
        // Nodes also report on paths that are no places.
        for (key, _) in indexes.nodes.byVolume where !PlaceName(key.first).isPath || shown[key.first] != nil {
            let node = nodes[key.second]
            guard node?.description?.places?.kept.contains(where: { $0.name == key.first }) != true else { continue }
            shown[key.first, default: ShownVolume()].nodes.append(node?.name ?? "")
        }
        return shown.keys.sorted().filter { !isRemote($0) }.map { name in
            var volume = shown[name] ?? ShownVolume()
            volume.name = name
            return volume
        }
    }

    /// A number that stands for a volume's name in the pages of a list.
    package static func pageID(ofName name: String) -> PageID {
        let halves = [UInt64(1), 2].map { seed in
            var hash = RollingHash(seed)
            hash.fold(Bytes(utf8: name))
            return hash.value
        }
        return PageID(high: halves[0], low: halves[1])
    }
}
