import Foundation
import TestSupport
import TestTraits
import Testing

/// `conclave-net` by itself, with real sockets. The cases are in `Tests/Network/conclave_net.py`.
@Suite(.ownProcess, .enabled(if: isRoot, "namespaces need root"))
struct ConclaveNetTests {
    @Test(arguments: ["Names", "Ports"])
    func `the program serves its clients`(cases: String) throws {
        let script = Repository.root.appending(path: "Tests/Network/conclave_net.py").path
        let finished = try run("/usr/bin/python3", [script, productsFolder.path + "/conclave-net", cases])
        #expect(finished.code == 0, "\(finished.all)")
    }
}
