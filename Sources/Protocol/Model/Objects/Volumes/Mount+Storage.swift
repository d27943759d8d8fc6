import Wire

extension Mount {
    /// Podman joins a mount's fields with commas, and parses that text again.
    package static func isPlainPath(_ path: String) -> Bool {
        path.utf8.allSatisfy { $0 >= 0x20 && $0 != UInt8(ascii: ",") && $0 != UInt8(ascii: "\"") }
    }

    /// Where the data of a mount lies.
    package enum Storage: Sendable {
        /// In a named volume on the node's disk.
        case localVolume
        /// In a path or on a device of the host.
        case host
        /// In memory, on a server, or in a volume that ends with its task.
        case elsewhere
    }

    package var storage: Storage {
        if type == .bind { return .host }
        guard type == .volume, !source.isEmpty, ["", "local"].contains(volumeDriver) else { return .elsewhere }
        let device = volumeOptions["device"] ?? ""
        guard !device.isEmpty || volumeOptions["type"] != nil else { return .localVolume }
        let isBind = (volumeOptions["o"] ?? "").split(separator: ",").contains { $0 == "bind" || $0 == "rbind" }
        return isBind || device.hasPrefix("/dev/") ? .host : .elsewhere
    }
}

extension Mount {
    /// The folders that belong to the host itself, or that do not outlast a boot.
    private static let hostFolders = ["/dev/", "/proc/", "/sys/", "/run/", "/tmp/", "/var/log/", "/var/run/"]

    /// The path of the host that the mount shows; `nil`: there is none.
    package var hostPath: String? {
        guard storage == .host else { return nil }
        return PlaceName.normalised(path: type == .bind ? source : volumeOptions["device"] ?? "")
    }

    /// The place in which the mount keeps a task's data; `nil`: it keeps none on the node's disk.
    package var place: String? {
        if storage == .localVolume { return source }
        return readOnly ? nil : lastingPath
    }

    /// The path of the host that the mount shows, unless that belongs to the host itself.
    package var lastingPath: String? {
        guard let path = hostPath, path != "/", path != "/etc" else { return nil }
        return Self.hostFolders.contains(where: (path + "/").hasPrefix) ? nil : path
    }
}
