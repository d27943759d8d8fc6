import Foundation

extension Rig {
    /// An image's name that no registry has, and whose lookup is refused at once.
    static let ownImage = "127.0.0.1:1/own"

    func engineSocket(_ node: String) -> String { "\(cluster.folder(node).path)/engine/engine.sock" }

    /// The engine's command on a host.
    func docker(_ node: String) -> String { "docker -H unix://\(engineSocket(node))" }

    /// Builds `ownImage` on a host, with the variable `BUILD` and with volumes at these paths.
    func buildImage(_ build: Int, volumes: [String] = [], on node: String = "m1") throws {
        let changes = (["ENV BUILD=\(build)"] + volumes.map { "VOLUME \($0)" }).joined(separator: "%0A")
        let query = "container=$id&repo=\(Self.ownImage)&tag=latest&changes=\(changes.replacing(" ", with: "%20"))"
        // Podman does not understand the request of `docker commit`.
        let commit =
            "curl -fsS --unix-socket \(engineSocket(node)) -H 'Content-Type: application/json' -d '{}' "
            + "\"http://localhost/v1.41/commit?\(query)\""
        try must(on: node, "id=$(\(docker(node)) create centos true) && \(commit) && \(docker(node)) rm $id")
    }
}
