import Foundation

extension Rig {
    /// An image's name that no registry has, and whose lookup is refused at once.
    static let ownImage = "127.0.0.1:1/own"

    func engineSocket(_ node: String) -> String { "\(cluster.folder(node).path)/engine/engine.sock" }

    /// The engine's command on a host.
    func docker(_ node: String) -> String { "docker -H unix://\(engineSocket(node))" }

    /// Builds `ownImage` on a host, with the variable `BUILD` and with volumes at these paths.
    ///
    /// - Parameter files: a shell script without single quotes, which makes the image's files.
    func buildImage(
        _ build: Int, volumes: [String] = [], files: String? = nil, tag: String = "latest", on node: String = "m1"
    ) throws {
        let changes = (["ENV BUILD=\(build)"] + volumes.map { "VOLUME \($0)" }).joined(separator: "%0A")
        let query = "container=$id&repo=\(Self.ownImage)&tag=\(tag)&changes=\(changes.replacing(" ", with: "%20"))"
        // Podman does not understand the request of `docker commit`.
        let commit =
            "curl -fsS --unix-socket \(engineSocket(node)) -H 'Content-Type: application/json' -d '{}' "
            + "\"http://localhost/v1.41/commit?\(query)\""
        let create = "id=$(\(docker(node)) create --network none centos sh -ec '\(files ?? "true")')"
        let fill = files == nil ? "true" : "\(docker(node)) start $id && test \"$(\(docker(node)) wait $id)\" = 0"
        try must(on: node, "\(create) && \(fill) && \(commit) && \(docker(node)) rm $id")
    }
}
