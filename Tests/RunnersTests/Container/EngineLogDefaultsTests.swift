import Testing

@testable import ContainerRunning

struct EngineLogDefaultsTests {
    private func areChosen(_ driver: String, _ arguments: [String] = [], _ files: [String: String] = [:]) -> Bool {
        EngineLogDefaults(docker: driver, arguments: ["dockerd"] + arguments) { files[$0] }.areChosen
    }

    @Test func `Docker's settings count, unless they are json-file without a bound`() {
        let bounded = #"{"log-opts": {"max-size": "1g"}}"#
        #expect(areChosen("syslog") && areChosen("local"))
        #expect(
            !areChosen("json-file") && !areChosen("") && !areChosen("json-file", [], ["/etc/docker/daemon.json": "{"]))
        #expect(areChosen("json-file", [], ["/etc/docker/daemon.json": bounded]))
        #expect(areChosen("json-file", ["--config-file=/x"], ["/x": bounded]))
        #expect(
            areChosen("json-file", ["--log-opt", "max-size=5m"]) && areChosen("json-file", ["--log-opt=max-size=5m"]))
        #expect(!areChosen("json-file", ["--log-opt", "max-size=-1"]))
    }

    @Test func `Podman's driver counts if its settings name one that writes no file`() {
        #expect(EngineLogDefaults(podman: "[containers]\r\n log_driver = \"journald\" # ours\r\n").areChosen)
        #expect(!EngineLogDefaults(podman: "#log_driver = \"journald\"\nlog_driver='k8s-file'").areChosen)
    }
}
