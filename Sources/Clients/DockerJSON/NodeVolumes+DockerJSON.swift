import Model
import Text
import Wire

extension NodeVolumes {
    /// The named volumes in an engine's list. Those of stacks come first, in case not all fit.
    package init(dockerJSON list: JSON) {
        let named = (list["Volumes"]?.array ?? []).compactMap { row -> (mount: Mount, isOfStack: Bool)? in
            guard let name = row["Name"]?.string, !name.isEmpty, name.utf8.count <= StoreLimits.componentBytes,
                !Self.isAnonymous(name), row["Driver"]?.string != GrantedFolder.driver
            else { return nil }
            var mount = Mount { ($0.type, $0.source, $0.volumeDriver) = (.volume, name, row["Driver"]?.string ?? "") }
            for key in ["type", "device", "o"] { mount.volumeOptions[key] = row["Options"]?[key]?.string }
            return (mount, row["Labels"]?[StackLabel.dockerNamespace] != nil)
        }
        self.init(
            named.sorted { ($0.isOfStack ? 0 : 1, $0.mount.source) < ($1.isOfStack ? 0 : 1, $1.mount.source) }.map(
                \.mount))
    }

    private static func isAnonymous(_ name: String) -> Bool { name.utf8.count == 64 && name.allSatisfy(\.isHexDigit) }
}
