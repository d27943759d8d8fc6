import Model
import Testing
import Text

@testable import conclave

@Test func `a Swarm's secret with a driver is not read, but an empty driver is none`() {
    func obstacle(driver: JSON) -> Failure? {
        SwarmObject(.secret, ["Spec": ["Name": "db", "Driver": driver]]).obstacle
    }
    #expect(obstacle(driver: ["Name": "vault"])?.message.contains("the plugin vault") == true)
    #expect(obstacle(driver: ["Name": ""]) == nil)
}
