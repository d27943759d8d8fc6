import Foundation
import TestSupport
import TestTraits
import Testing
import WireTools

/// The example of `proto/WriteClient.md` as a user of a real cluster.
@Suite(
    .ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"),
    .enabled(if: PythonClient(root: Repository.root).isAvailable, "PyPI can't be reached"))
struct UserClientTests {
    /// A manager's host, with the folder `proto` and a Python that has the example's packages.
    private struct Host: Hosts {
        let cluster: TestCluster

        func run(_ host: Int, _ line: String, input: String?) throws -> Finished {
            let script = """
                exec 2>&1
                cd \(cluster.base.path)
                ln -sfn \(Repository.root.path)/proto proto
                conclave() { \(productsFolder.path)/conclave --host unix://\(cluster.socket("m1")) "$@"; }
                python3() { \(Repository.root.path)/Tests/Client/python "$@"; }
                \(line)
                """
            return try Running("/bin/bash", ["-ec", script], input: input.map { Data($0.utf8) }).wait()
        }
    }

    @Test func `the page's example logs in, and writes the largest value`() throws {
        let cluster = try TestCluster("example")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        let host = Host(cluster: cluster)
        try Tour.client.followPages(on: host)

        // An equal value makes no new version, so the example has delivered every byte.
        let put = "python3 proto/example/client.py put ann.key shop_key"
        try host.must(1, "conclave secret update shop_key value")
        #expect(try host.must(1, "\(put) <value") == "shop_key is at version 1\n")

        let tooLarge = try host.run(1, "echo | cat value - | \(put)")
        #expect(tooLarge.code == 1 && tooLarge.output.contains("less than 512000 bytes"), "\(tooLarge.all)")

        let farTooLarge = try host.run(1, "cat value value | \(put)")
        #expect(farTooLarge.output.contains("ReplaceSecret.value"), "\(farTooLarge.all)")
        #expect(farTooLarge.output.contains("a value may have 511999 bytes"), "\(farTooLarge.all)")

        // A refused login leaves no key behind, and a wrong file is named.
        let again = try host.run(1, "python3 proto/example/client.py login second.key <invitation")
        #expect(again.output.hasPrefix("client.py: "), "\(again.all)")
        #expect(try host.run(1, "test -e second.key").code == 1)
        let wrong = try host.run(1, "echo x | python3 proto/example/client.py put invitation shop_key")
        #expect(wrong.output == "client.py: invitation is not a key file of this program\n", "\(wrong.all)")

        try cluster.must("m1", "swarm", "ca", "--rotate")
        #expect(try host.must(1, "echo new | \(put)") == "shop_key is at version 2\n")
    }

    @Test func `a manager keeps to the limits that it announces, and names the one that a user breaks`() throws {
        let cluster = try TestCluster("limits")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        let host = Host(cluster: cluster)
        try host.must(1, "conclave user add ann --role deploy --stack shop >invitation")
        let finished = try host.run(1, "python3 \(Repository.root.path)/Tests/Client/user_limits.py <invitation")
        #expect(
            finished.lines == [
                "after the login: this connection serves only one login",
                "a large login: the cluster does not know this key; it has expired, or it or its user was removed; "
                    + "such a connection may send at most 32768 bytes",
                "announced: 65536 2097152 511999 32 32",
                "the largest frame: accepted",
                "one byte more: a frame may have at most 65536 bytes",
                "a large message: a message may have at most 2097152 bytes",
                "an even stream: an invalid frame was received; stream 2 is not the peer's to open",
                "32 watches: accepted",
                "one watch more: user ann has 32 requests and streams under way",
                "after ending a watch: accepted",
            ], "\(finished.all)")
    }
}
