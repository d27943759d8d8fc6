import Text

/// The settings of an engine that matter to a task's files and image, from its answer to `info`.
package struct EngineInfo: Sendable {
    package var isRootless: Bool
    /// The host's IDs of a container's user 0 and group 0.
    package var rootOwner: (uid: UInt32, gid: UInt32) = (0, 0)
    /// The folder in which Podman keeps the manifests of its images.
    package var imagesFolder: String
    package var logDriver: String
    /// Where images, containers and volumes are kept; any of them may be a disk of its own.
    package var folders: [String]
    /// The names and address ranges of the registries that it also uses without a trusted certificate, or without TLS.
    package var insecureRegistries: [String]

    /// They travel in every status, and in a variable.
    private static let mostInsecureRegistries = 128

    package init(dockerJSON answer: JSON) {
        let options = (answer["SecurityOptions"]?.array ?? []).compactMap { $0.string }
        let root = answer["DockerRootDir"]?.string ?? ""
        isRootless = options.contains("name=rootless") || answer["Rootless"]?.bool == true
        logDriver = answer["LoggingDriver"]?.string ?? ""
        imagesFolder = "\(root)/\(answer["Driver"]?.string ?? "")-images"
        let indexes = answer["RegistryConfig"]?["IndexConfigs"]?.object ?? JSONObject()
        let names = zip(indexes.keys, indexes.values).filter { $1["Secure"]?.bool == false }.map(\.0)
        let ranges = answer["RegistryConfig"]?["InsecureRegistryCIDRs"]?.array?.compactMap(\.string) ?? []
        let plain = (names + ranges).filter { name in
            name.utf8.count < 256 && name.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7f }
        }
        insecureRegistries = Array(plain.prefix(Self.mostInsecureRegistries))
        let usesContainerd = (answer["DriverStatus"]?.array ?? []).contains {
            $0.array?.last?.string?.hasPrefix("io.containerd.snapshotter") == true
        }
        // The host's own containerd has a folder apart from Docker's.
        let isHosts =
            usesContainerd && answer["Containerd"]?["Address"]?.string.map { $0.hasPrefix("/run/containerd/") } != false
        folders = root.hasPrefix("/") ? [root, "\(root)/volumes"] + (isHosts ? ["/var/lib/containerd"] : []) : []
        // Docker reveals its ID mapping only in the name of its folder: /var/lib/docker/165536.165536.
        let numbers = (root.split(separator: "/").last ?? "").split(separator: ".").compactMap { UInt32($0) }
        if options.contains("name=userns"), numbers.count == 2 { rootOwner = (numbers[0], numbers[1]) }
    }
}
