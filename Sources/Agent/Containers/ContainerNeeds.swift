import Model
import Text

/// Everything that must exist before a task's container can start.
package struct ContainerNeeds: Equatable, Sendable {
    package var name: String
    package var image: ImageName
    /// Whether the image's tag is looked up at the registry even if the node has the image.
    package var resolvesTag = false
    /// Whether the preparation ends with the image.
    package var isImageOnly = false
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
    /// The body of `containers/create`.
    package var body = JSON.null
    /// The words that go before the container's command, which is known only once the image is there; empty: none.
    package var starter: [String] = []

    package init(name: String, image: ImageName) {
        self.name = name
        self.image = image
    }
}
