import Model

/// One of the engine's networks, as a task needs it.
package struct NetworkRecipe: Equatable, Sendable, ExpressibleByStringLiteral {
    /// The kinds of engine, which differ in how they are made to leave a network's addresses and rules to us.
    package enum Dialect: Sendable {
        case docker
        /// From Docker 28 on, which otherwise drops packets that reach a container through any link but its bridge.
        case dockerWithGatewayModes
        case podman
    }

    package var name: String
    /// `nil`: a plain bridge.
    package var network: Network?
    package var dialect = Dialect.docker

    package init(_ name: String, _ network: Network? = nil) {
        self.name = name
        self.network = network
    }

    package init(stringLiteral name: String) { self.init(name) }

    /// The ID of the cluster's network that it is a part of; empty: it is local.
    package var clusterID: String { network.flatMap { $0.isLocal ? nil : "\($0.id)" } ?? "" }
}
