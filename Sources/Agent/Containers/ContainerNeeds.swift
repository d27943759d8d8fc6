import Meanings
import Model
import Text

/// Everything that must exist before a task's container can start.
package struct ContainerNeeds: Equatable, Sendable {
    package var name: String
    package var image: ImageName
    /// Whether the image's tag is looked up at the registry even if the node has the image.
    package var resolvesTag = false
    package var neverPulls = false
    package var earlierImage: EarlierImage?
    /// The processor that the image must be for; `nil`: any image is tried, since the host may emulate another one.
    package var processor: Processor?
    /// Whether the preparation ends with the image and the networks.
    package var isProof = false
    /// Whether the container may get unnamed volumes that an earlier one has left.
    package var inheritsVolumes = false
    package var isForPodman = false
    /// The named networks, in the order in which they are joined.
    package var networks: [NetworkAttachment] = []
    /// For those of the networks that are not plain bridges: how each is made, and the container's address by its name.
    package var recipes: [NetworkRecipe] = []
    package var addresses: [String: IPv4Address] = [:]
    /// The network that the container joins by being created.
    package var firstNetwork = ""
    /// The mounts to check, and to create volumes for; `nil`: the engine does both itself, as Docker does.
    package var mounts: [Mount]?
    /// Whether the sources of its bind mounts are checked, and may be replaced.
    package var guardsBinds = false
    /// The body of `containers/create`.
    package var body = JSON.null
    /// The words that go before the container's command, which is known only once the image is there; empty: none.
    package var starter: [String] = []

    package init(name: String, image: ImageName) {
        self.name = name
        self.image = image
    }
}

extension ContainerNeeds {
    /// The container's paths that get an unnamed volume, because the service or the image asks for one.
    func unnamedTargets(ofImage declared: [String]) -> [String] {
        let asked = (body["HostConfig"]?["Mounts"]?.array ?? []).filter(Self.isUnnamed).map(Self.target)
        return Set(asked + declared.map(PlaceName.normalised)).subtracting(mountedTargets).sorted()
    }

    /// The container's paths at which anything else is mounted.
    var mountedTargets: [String] {
        let mounts = body["HostConfig"]?["Mounts"]?.array ?? []
        let binds = (body["HostConfig"]?["Binds"]?.array ?? []).compactMap {
            $0.string?.split(separator: ":").dropFirst().first
        }
        return mounts.filter { !Self.isUnnamed($0) }.map(Self.target)
            + binds.map { PlaceName.normalised(path: String($0)) }
    }

    /// - Parameter volumes: the engine's names by target.
    /// - Parameter held: the paths whose volumes another container still has. Docker gives an empty volume the owner of
    ///   the image's folder whenever it creates a container, which would lock that other program out.
    mutating func mountVolumes(_ volumes: JSONObject, held: [String]) {
        guard var whole = body.object, var host = whole["HostConfig"]?.object else { return }
        var mounts = host["Mounts"]?.array ?? []
        for target in volumes.keys {
            let index = mounts.firstIndex { Self.target(of: $0) == target }
            var mount = index.flatMap { mounts[$0].object } ?? ["Type": "volume", "Target": JSON(target)]
            mount["Source"] = volumes[target]
            if held.contains(target) {
                var options = mount["VolumeOptions"]?.object ?? JSONObject()
                options["NoCopy"] = true
                mount["VolumeOptions"] = .object(options)
            }
            if let index { mounts[index] = .object(mount) } else { mounts.append(.object(mount)) }
        }
        host["Mounts"] = .array(mounts)
        whole["HostConfig"] = .object(host)
        body = .object(whole)
    }

    /// - Parameter sources: the paths that are mounted instead, by the sources as they were written.
    mutating func replaceSources(_ sources: JSONObject) {
        guard var whole = body.object, var host = whole["HostConfig"]?.object else { return }
        host["Mounts"] = .array(
            (host["Mounts"]?.array ?? []).map { given in
                guard var mount = given.object, mount["Type"]?.string == "bind",
                    let source = sources[mount["Source"]?.string ?? ""]
                else { return given }
                mount["Source"] = source
                return .object(mount)
            })
        whole["HostConfig"] = .object(host)
        body = .object(whole)
    }

    /// Runs another image than the one that `image` names now.
    mutating func replaceImage(by other: ImageName) {
        guard var whole = body.object else { return }
        whole["Image"] = JSON(other.reference)
        body = .object(whole)
    }

    private static func isUnnamed(_ mount: JSON) -> Bool {
        mount["Type"]?.string == "volume" && (mount["Source"]?.string ?? "").isEmpty
    }

    private static func target(of mount: JSON) -> String { PlaceName.normalised(path: mount["Target"]?.string ?? "") }
}
