import Meanings
import Model
import Text
import Wire

extension NodeVolumes {
    /// The named volumes in an engine's list. In case not all fit, those with a driver or options come first, since
    /// no stack may use one unless it is allowed to; then those of stacks.
    ///
    /// - Parameter unnamed: the only unnamed volumes that are listed too.
    package init(dockerJSON list: JSON, including unnamed: Set<String> = []) {
        let named = (list["Volumes"]?.array ?? []).compactMap { row -> (mount: Mount, rank: Int)? in
            guard let name = row["Name"]?.string, !name.isEmpty, name.utf8.count <= StoreLimits.componentBytes,
                !Self.isUnnamed(name, row) || unnamed.contains(name)
            else { return nil }
            var mount = Mount {
                $0.type = .volume
                $0.source = name
                $0.volumeDriver = row["Driver"]?.string ?? ""
            }
            for key in ["type", "device", "o"] { mount.volumeOptions[key] = row["Options"]?[key]?.string }
            let isOfStack = row["Labels"]?[StackLabel.dockerNamespace] != nil
            return (mount, mount.storage != .localVolume ? 0 : isOfStack ? 1 : 2)
        }
        self.init(
            named.sorted { ($0.rank, $0.mount.source) < ($1.rank, $1.mount.source) }.map(
                \.mount))
    }

    /// Whether an engine or a node has chosen the volume's name.
    private static func isUnnamed(_ name: String, _ row: JSON) -> Bool {
        let isLabelled = row["Labels"]?.object?.keys.contains { $0.hasPrefix(KeptVolume.labelPrefix) } == true
        return isLabelled || name.utf8.count == 64 && name.allSatisfy(\.isHexDigit)
    }
}
