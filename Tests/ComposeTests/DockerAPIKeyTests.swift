import Model
import Testing

@Suite struct DockerAPIKeyTests {
    private let label = "deploy: {labels: {conclave.docker-api: engine}}"

    @Test func `a key or a label sets the level, and they must agree`() {
        #expect(ReadStack(service: "x-conclave-docker-api: discover").task.dockerAPI == .discover)
        #expect(ReadStack(service: label).task.dockerAPI == .engine)
        #expect(ReadStack(service: "x-conclave-docker-api: discover, \(label)").says("contradicts"))
    }

    @Test(arguments: [
        "x-conclave.docker-api: discover", "x-conclave: {docker-api: discover}", "x-conclave-docker-api: on",
    ])
    func `a misspelt level is refused`(keys: String) {
        let stack = ReadStack(service: keys)
        #expect(!stack.isTaken && stack.says("x-conclave-docker-api"))
    }

    @Test(arguments: ["/var/run/docker.sock", "//var/run/docker.sock", "/run/x/../docker.sock"])
    func `a mount of the engine's socket brings a gateway, unless the level is engine`(path: String) {
        #expect(ReadStack(service: "volumes: ['\(path):/s']").task.usesGateway)
        #expect(!ReadStack(service: "volumes: ['\(path):/s'], \(label)").task.usesGateway)
    }
}
