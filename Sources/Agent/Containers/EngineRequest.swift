import Model
import Text

/// A request to the container engine that has one answer. Docker and Podman take the same requests.
package enum EngineRequest: Equatable, Sendable {
    case inspectImage(ImageName)
    /// Podman's own description of an image, with its health check. Docker refuses the request.
    case inspectPodmanImage(ImageName)
    /// The only request that carries the registry's credentials. Answered with the tag's digest, or `null`.
    case pullImage(ImageName)
    case listImages
    /// By its ID, which is refused while a container has the image; or one of its several names.
    case removeImage(String)

    /// An existing volume of that name is left unchanged.
    case createVolume(Mount)

    case listVolumes
    case inspectVolume(String)
    /// Refused while a container has the volume.
    case removeVolume(String)
    case listRunning
    case listAllContainers
    /// The containers that have `label`, given as `name=value`, in any state.
    case listContainers(label: String)
    /// The containers in a network, started or not.
    case listAttached(network: String)
    case createContainer(name: String, body: JSON)
    case connectContainer(String, NetworkAttachment, address: IPv4Address? = nil)
    /// Prepares a start, and runs no program. Docker refuses the request.
    case initPodmanContainer(String)
    case startContainer(String)
    case inspectContainer(String)
    case unpauseContainer(String)
    /// Removes a container in any state, by ID or name.
    case removeContainer(String, keepsVolumes: Bool = false)

    /// Refused if several networks have the name.
    case inspectNetwork(String)
    /// The networks whose names contain `name`, which may be empty; engines allow duplicates.
    case listNetworks(name: String)
    /// The networks that the daemon `node` created.
    case listOwnNetworks(node: String)
    case createNetwork(NetworkRecipe, node: String)
    case removeNetwork(String)
}

/// The body of the engine's response, or the reason for a failure. The body is `null` if only the status matters.
package typealias EngineAnswer = Result<JSON, EngineError>

extension EngineAnswer {
    /// A success without a body.
    package static var done: Self { .success(.null) }

    /// The ID of the object that a request created.
    package var createdID: Result<String, EngineError> {
        flatMap {
            ($0["Id"] ?? $0["id"])?.string.map { .success($0) }
                ?? .failure(.garbled("it has no ID for the created object"))
        }
    }
}
