import Model

extension NodeVolumes {
    /// The lists for an engine's volumes, of which the first ones are kept if not all fit.
    package init(_ mounts: [Mount]) {
        self.init()
        var room = StoreLimits.volumeListBytes
        for mount in mounts {
            room -= mount.source.utf8.count + 3
            guard room >= 0 else { break }
            if mount.storage == .localVolume { local.append(mount.source) } else { remote.append(mount.source) }
        }
        local.sort()
        remote.sort()
        isCut = room < 0
    }
}
