import Model

/// The daemon's settings, from its flags.
package struct DaemonSettings: Sendable {
    package var listen: SocketAddress
    /// `host` or `host:port`; empty: `Advertising` chooses an address.
    package var advertise: String
    package var socket: String
    package var socketGroup: UInt32?
    package var stateDirectory: String
    package var name: String
    /// Addresses of managers that the cluster does not know yet: a name or the start of an ID, and `host:port`.
    package var peers: [(manager: String, address: String)] = []
    /// A file whose content unlocks this manager; empty: none.
    package var unlockFile = ""
    /// The known facts about where that file is kept.
    package var unlockFileIsBesideState = false
    package var unlockFileIsCredential = false
    /// A second socket, which serves only what `Origin.authorize` allows a monitor; empty: none.
    package var monitorSocket = ""
    package var monitorGroup: UInt32?
    /// The socket of the volume plugin, which may only claim folders; empty: none.
    package var pluginSocket = ""
    package var pluginGroup: UInt32?
    /// The socket of the tasks' gateways, which may only discover; empty: none.
    package var discoverySocket = ""
    /// The account of the host's gateway, which may name its callers.
    package var gatewayUser: UInt32?
    /// The highest feature level that this node offers as a manager.
    package var heldLevel = FeatureLevel.own

    package init(
        listen: SocketAddress, advertise: String, socket: String, socketGroup: UInt32?, stateDirectory: String,
        name: String
    ) {
        self.listen = listen
        self.advertise = advertise
        self.socket = socket
        self.socketGroup = socketGroup
        self.stateDirectory = stateDirectory
        self.name = name
    }
}
