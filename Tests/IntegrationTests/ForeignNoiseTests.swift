import Foundation
import TestTraits
import Testing
import WireTools

private let repository = URL(filePath: #filePath).appending(path: "../../..").standardized

/// A Noise library that is not ours shakes hands with real daemons, in both roles, with certificates that the test
/// makes from a manager's keyring (`Tests/Client/handshake.py`). `Identity.md` has the rules.
@Suite(
    .ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"),
    .enabled(if: PythonClient(root: repository).isAvailable, "PyPI can't be reached"))
struct ForeignNoiseTests {
    /// What a manager sends a worker that it admits fully.
    private static let asWorker = "Pong Reply(FAILURE_CODE_DENIED) Registered"
    /// What a worker sends a manager that it accepts fully, in the order of the alphabet.
    private static let session = "Heartbeat Pong Register"

    /// Stands in for the stopped `node` on one link, to `m1` or at its address, and returns the messages that came.
    private func play(_ end: String, as node: String, _ flaws: String..., in cluster: TestCluster) throws -> String {
        func state(_ node: String) -> String { cluster.folder(node).appending(path: "state").path }
        let client = repository.appending(path: "Tests/Client")
        let finished = try run(
            client.appending(path: "python").path,
            [
                client.appending(path: "handshake.py").path, end, "--address", cluster.address("m1"), "--authority",
                state("m1"), "--node", state(node),
            ] + flaws)
        guard finished.code == 0 else { throw TestFailure("handshake.py \(end) \(flaws): \(finished.all)") }
        return finished.lines.joined()
    }

    /// A refused peer is told nothing, so the daemon's log must show that the flaw was the reason.
    private func expectRefusal(
        _ outcome: String, by node: String, because reason: String, in cluster: TestCluster,
        at location: SourceLocation = #_sourceLocation
    ) {
        #expect(outcome == "refused", sourceLocation: location)
        #expect(eventually { cluster.log(node).contains(reason) }, "\(cluster.log(node))", sourceLocation: location)
    }

    @Test func `a manager admits a foreign initiator by its chain and its row`() throws {
        let cluster = try TestCluster("initiator")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"], workers: ["w1"])
        cluster.stop("w1")
        #expect(try play("dial", as: "w1", in: cluster) == Self.asWorker)
        #expect(try play("dial", as: "w1", "--ended", in: cluster) == "Pong Reply(FAILURE_CODE_DENIED) RenewalDue")
        #expect(try play("dial", as: "w1", "--role", "manager", in: cluster) == Self.asWorker)

        let foreign = try play("dial", as: "w1", "--foreign", in: cluster)
        expectRefusal(foreign, by: "m1", because: "the issuing certificate is signed by another key", in: cluster)
        let rekeyed = try play("dial", as: "w1", "--new-key", in: cluster)
        expectRefusal(rekeyed, by: "m1", because: "knows the node by another key", in: cluster)

        try cluster.must("m1", "node", "rm", "--force", "w1")
        let removed = try play("dial", as: "w1", in: cluster)
        expectRefusal(removed, by: "m1", because: "this cluster has no such node", in: cluster)
    }

    @Test func `a foreign initiator has a manager's rights only by both its row and its certificate`() throws {
        let cluster = try TestCluster("rights")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1", "m2", "m3"])
        cluster.stop("m3")
        // A manager that does not lead redirects the session.
        func rights(_ outcome: String) -> String { outcome.split(separator: " ").prefix(2).joined(separator: " ") }
        #expect(rights(try play("dial", as: "m3", in: cluster)) == "Pong Reply(secrets)")
        #expect(rights(try play("dial", as: "m3", "--ended", in: cluster)) == "Pong Reply(secrets)")
        #expect(rights(try play("dial", as: "m3", "--role", "worker", in: cluster)) == rights(Self.asWorker))
    }

    @Test func `a worker accepts a foreign responder by its chain and the list of managers`() throws {
        let cluster = try TestCluster("responder")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"], workers: ["w1"])
        cluster.stop("m1")
        #expect(try play("accept", as: "m1", in: cluster) == Self.session)

        let foreign = try play("accept", as: "m1", "--foreign", in: cluster)
        expectRefusal(foreign, by: "w1", because: "the issuing certificate is signed by another key", in: cluster)
        let worker = try play("accept", as: "m1", "--role", "worker", in: cluster)
        expectRefusal(worker, by: "w1", because: "it is not a manager", in: cluster)

        let unknown = try play("accept", as: "m1", "--ended", "--new-key", in: cluster)
        expectRefusal(unknown, by: "w1", because: "its certificate has expired", in: cluster)
        #expect(try play("accept", as: "m1", "--ended", in: cluster) == "Pong Renew Goodbye")
    }

    @Test func `a worker refuses a removed manager, but accepts one that is newer than its list`() throws {
        let cluster = try TestCluster("removed")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1", "m2", "m3"], workers: ["w1"])
        func isListed() throws -> Bool {
            let identity = try Data(contentsOf: cluster.folder("w1").appending(path: "state/identity"))
            return identity.range(of: Data(cluster.address("m3").utf8)) != nil
        }
        try #require(try isListed())
        cluster.stop("m3")
        try cluster.must("m1", "node", "demote", "m3")
        try cluster.must("m1", "node", "rm", "--force", "m3")
        let isDropped = try eventually { try !isListed() }
        try #require(isDropped)
        for manager in ["m1", "m2"] { cluster.stop(manager) }

        let removed = try play("accept", as: "m3", in: cluster)
        expectRefusal(removed, by: "w1", because: "it is not the expected node", in: cluster)
        #expect(try play("accept", as: "m3", "--revision", "999999", in: cluster) == Self.session)
    }
}
