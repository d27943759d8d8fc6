import TestTraits
import Testing

/// Programs that print their secrets, on Docker, on Podman and on the host.
@Suite(.ownProcess, .serialized, .enabled(if: RealEngine.canRun, "Docker is needed"))
struct LeaksTests {
    @Test func `no form of a value that a program prints reaches anybody who may not read it`() throws {
        try expectHostScenarios("leaks", "leaks-podman")
    }

    @Test func `a deployer's driver stays off the leader's loopback`() throws { try expectHostScenarios("loopback") }
}
