import Model
import Testing
import Wire

@testable import conclave

struct StackRemovalTests {
    @Test(arguments: ["acme", "postgres"])
    func `a public certificate and its seed outlive their stack`(driver: String) {
        var issued = Secret { $0.spec = SecretSpec { $0.name = "site" } }
        issued.spec?.driver = Driver { $0.name = driver }
        issued.spec?.rotation = RotationSpec { $0.seeds["token"] = "dns" }
        issued.versions = [StoredVersion()]
        let others = ["dns", "other"].map { name in Secret { $0.spec = SecretSpec { $0.name = name } } }
        let removed = StackRemoval.removalOrder([], [issued] + others, []).map(\.name).sorted()
        #expect(removed == (driver == "acme" ? ["other"] : ["dns", "other", "site"]))
    }
}
