import HostAccess
import Model

/// The engine that has run a node's containers, and so has their volumes.
///
/// The file `engine` in the state directory, with one line such as `Docker unix:///run/docker.sock`. It stays when the
/// node leaves its cluster, as the volumes do.
struct RememberedEngine: Equatable {
    /// `Docker` or `Podman`, which may also answer at Docker's socket.
    var product: String
    var socket: SocketAddress

    var text: String { "\(product) \(socket)\n" }

    static func path(in stateDirectory: String) -> String { "\(stateDirectory)/engine" }
}

extension RememberedEngine {
    init?(parsing text: String) {
        let words = text.prefix { $0 != "\n" }.split(separator: " ", maxSplits: 1)
        guard words.count == 2, let socket = SocketAddress(String(words[1])) else { return nil }
        self.init(product: String(words[0]), socket: socket)
    }

    init?(in stateDirectory: String) { self.init(parsing: SmallFile.text(Self.path(in: stateDirectory)) ?? "") }
}

extension ContainerRunner.Options {
    /// The engine that the node waits for; `nil`: none has run a container here, or `--engine` has made the choice.
    var awaitedEngine: RememberedEngine? { sockets.count > 1 ? RememberedEngine(in: stateDirectory) : nil }

    /// The sockets at which a daemon with these options looks for its engine.
    package var searchedSockets: [SocketAddress] { awaitedEngine.map { [$0.socket] } ?? sockets }
}
