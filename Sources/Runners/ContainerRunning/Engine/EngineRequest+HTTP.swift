import Bytes
import Containers
import DockerJSON
import HTTP
import Meanings
import Model
import Text

extension EngineRequest {
    /// The request in the words of Docker's API.
    var http: HTTPRequest {
        switch self {
        case .inspectImage(let name): HTTPRequest(.get, "images", name.reference, "json")
        case .inspectPodmanImage(let name): HTTPRequest(.get, "libpod", "images", name.reference, "json")
        case .pullImage(let name):
            HTTPRequest(
                .post, "images", "create",
                query: [("fromImage", name.repository), ("tag", name.digest ?? name.tag ?? "latest")])
        case .listImages: HTTPRequest(.get, "images", "json")
        case .removeImage(let name): HTTPRequest(.delete, "images", name, query: [("noprune", "1")])
        case .createVolume(let mount): HTTPRequest(.post, "volumes", "create", body: encode(mount.engineVolumeJSON))
        case .listVolumes: HTTPRequest(.get, "volumes")
        case .inspectVolume(let name): HTTPRequest(.get, "volumes", name)
        case .removeVolume(let name): HTTPRequest(.delete, "volumes", name)
        case .listRunning: HTTPRequest(.get, "containers", "json")
        case .listAllContainers: HTTPRequest(.get, "containers", "json", query: [("all", "1")])
        case .listContainers(let label):
            HTTPRequest(.get, "containers", "json", query: [("all", "1"), filter("label", label)])
        case .listAttached(let network):
            HTTPRequest(.get, "containers", "json", query: [("all", "1"), filter("network", network)])
        case .createContainer(let name, let body):
            HTTPRequest(.post, "containers", "create", query: [("name", name)], body: encode(body))
        case .connectContainer(let id, let attachment, let address):
            HTTPRequest(
                .post, "networks", attachment.network, "connect",
                body: encode(["Container": JSON(id), "EndpointConfig": attachment.engineEndpoint(address: address)]))
        case .initPodmanContainer(let id): HTTPRequest(.post, "libpod", "containers", id, "init")
        case .startContainer(let id): HTTPRequest(.post, "containers", id, "start")
        case .inspectContainer(let id): HTTPRequest(.get, "containers", id, "json")
        case .unpauseContainer(let id): HTTPRequest(.post, "containers", id, "unpause")
        case .removeContainer(let id, let keepsVolumes):
            HTTPRequest(.delete, "containers", id, query: [("force", "1"), ("v", keepsVolumes ? "0" : "1")])
        case .inspectNetwork(let name): HTTPRequest(.get, "networks", name)
        case .listNetworks(let name): HTTPRequest(.get, "networks", query: name.isEmpty ? [] : [filter("name", name)])
        case .listOwnNetworks(let node):
            HTTPRequest(.get, "networks", query: [filter("label", "\(EngineLabel.node)=\(node)")])
        case .createNetwork(let recipe, let node): recipe.creation(node: node)
        case .removeNetwork(let id): HTTPRequest(.delete, "networks", id)
        }
    }

    private func encode(_ body: JSON) -> Bytes { Bytes(utf8: body.text) }

    private func filter(_ key: String, _ value: String) -> (name: String, value: String) {
        ("filters", JSON.object([key: [JSON(value)]]).text)
    }
}
