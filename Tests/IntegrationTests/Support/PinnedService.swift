import Foundation
import Testing

/// A service with one task on one node, and a secret of the same name.
struct PinnedService {
    let name: String
    let value = "canary-\(UUID().uuidString)"
    private let cluster: TestCluster
    /// The argument of the task's `sleep`, by which its process is found.
    private let mark = "\(Int.random(in: 100_000_000..<1_000_000_000))"

    /// Creates the secret and the service, and waits until the task runs.
    init(_ name: String, on node: String, in cluster: TestCluster, through manager: String) throws {
        (self.name, self.cluster) = (name, cluster)
        try cluster.must(manager, "secret", "create", name, "-", input: value)
        try cluster.must(
            manager, "service", "create", "--detach", "--name", name, "--secret", name, "--constraint",
            "node.hostname==\(node)", "--process", "--", "/bin/sleep", mark)
        try waitReadable(through: manager)
    }

    /// The host's IDs of the processes that the service's tasks run.
    var processes: [Int32] {
        let numbers = (try? FileManager.default.contentsOfDirectory(atPath: "/proc"))?.compactMap(Int32.init) ?? []
        let wanted = Data("/bin/sleep\0\(mark)\0".utf8)
        return numbers.filter { FileManager.default.contents(atPath: "/proc/\($0)/cmdline") == wanted }
    }

    /// Waits until exactly one task runs, and reads the secret's value.
    func waitReadable(through manager: String, sourceLocation: SourceLocation = #_sourceLocation) throws {
        try cluster.waitUntil("the task of \(name) reads its secret", sourceLocation: sourceLocation) {
            try cluster.conclave(manager, "exec", "\(name).1", "cat", "/run/secrets/\(name)").output == value
                && processes.count == 1
        }
    }
}
