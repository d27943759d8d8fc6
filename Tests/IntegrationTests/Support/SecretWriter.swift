import Foundation
import Testing

/// A client that creates one secret after another, at each manager in turn.
///
/// It tries the next manager when one is down (exit 6), locked (7) or dies (8). A try may have been committed, so a
/// retry may find the name taken (5). Any other error is a failure.
final class SecretWriter {
    private let running: Running
    private var finished: Finished?

    /// - Parameter pause: seconds between two secrets, which keep their number small in a long test.
    init(_ cluster: TestCluster, _ managers: [String], pause: Double = 0) throws {
        let script = """
            sockets=("$@") turn=0
            for ((number = 1; ; number++)); do
                for ((try = 0; ; try++)); do
                    socket=${sockets[turn++ % $#]}
                    said=$(printf "value of load-$number" |
                        "$0" --host "unix://$socket" secret create "load-$number" - 2>&1)
                    code=$? said=${said//$'\\n'/ }
                    if ((code == 0 || code == 5 && try > 0)); then echo "created load-$number"; break; fi
                    if ((code >= 6 && code <= 8)) && ((try < $#)); then echo "retry $number: $said"; continue; fi
                    echo "failure exit $code: $said"; break
                done
                sleep \(pause)
            done
            """
        running = try Running(
            "/bin/bash",
            ["-c", script, productsFolder.appending(path: "conclave").path] + managers.map(cluster.socket))
    }

    var created: [String] { lines("created ") }
    var retries: [String] { lines("retry ") }
    var failures: [String] { lines("failure ") }

    func end() {
        guard finished == nil else { return }
        kill(running.pid, SIGKILL)
        finished = running.wait()
    }

    /// Starts new tasks on `node`, and waits until they have read every secret that was created.
    ///
    /// - Parameter others: further secrets to read, with their values.
    func waitAllReadable(
        and others: [String: String] = [:], on node: String, in cluster: TestCluster, through manager: String
    ) throws {
        let names = created + others.keys.sorted()
        for first in stride(from: 0, to: names.count, by: 50) {
            let batch = names.dropFirst(first).prefix(50)
            try cluster.must(
                manager,
                arguments: ["service", "create", "--detach", "--name", "reader-\(first)"]
                    + batch.flatMap { ["--secret", $0] }
                    + ["--constraint", "node.hostname==\(node)", "--process", "--", "/bin/sleep", "1000000"])
            let command = ["exec", "reader-\(first).1", "cat"] + batch.map { "/run/secrets/\($0)" }
            let values = batch.map { others[$0] ?? "value of \($0)" }.joined()
            try cluster.waitUntil("a new task reads the secrets from number \(first) on") {
                try cluster.conclave(manager, arguments: command).output == values
            }
        }
    }

    private func lines(_ prefix: String) -> [String] {
        (finished?.output ?? running.output).split(separator: "\n").filter { $0.hasPrefix(prefix) }
            .map { String($0.dropFirst(prefix.count)) }
    }
}
