import Meanings
import Model
import Testing
import Text
import Wire

@testable import DockerJSON

@Suite struct EngineTests {
    @Test(
        arguments: [
            (
                #"{"cpu_stats":{"cpu_usage":{"total_usage":5000}},"pids_stats":{"current":3},"#
                    + #""memory_stats":{"usage":900,"stats":{"inactive_file":200}}}"#, [5000, 700, 3]
            ),
            // Cgroups v1 includes child groups, under a different name.
            (
                #"{"memory_stats":{"usage":900,"stats":{"inactive_file":1,"total_inactive_file":300}}}"#,
                [nil, 600, nil]
            ),
            (#"{"memory_stats":{"usage":9,"stats":{"inactive_file":10}}}"#, [nil, 0, nil]),
            (#"{"cpu_stats":{"cpu_usage":{"total_usage":0}},"pids_stats":{},"memory_stats":{}}"#, [nil, nil, nil]),
            (#"{"cpu_stats":[],"pids_stats":{"current":-1},"memory_stats":{"usage":"much"}}"#, [nil, nil, nil]),
            ("null", [nil, nil, nil]),
        ] as [(String, [UInt64?])])
    func `an engine's usage metrics are read, and zero counts as unknown`(_ said: String, _ told: [UInt64?])
        throws
    {
        let usage = TaskUsage(dockerJSON: try JSON.read(Array(said.utf8)))
        #expect([usage.processorNanoseconds, usage.memoryBytes, usage.processes] == told)
    }

    @Test func `a container's state is read, with its error on one line`() throws {
        let said =
            #"{"Id":"2d64","State":{"Status":"exited","ExitCode":137,"OOMKilled":true,"Error":"no memory\n"},"#
            + #""Config":{"StopSignal":2,"Env":["A=b"],"WorkingDir":"/srv","Hostname":"web"}}"#
        let state = ContainerState(dockerJSON: try JSON.read(said))
        #expect(state.id == "2d64" && state.exitCode == 137 && state.ranOutOfMemory)
        #expect(state.error == "no memory" && state.stopSignal == "2")
        #expect(state.environment == ["A=b"] && state.directory == "/srv" && state.hostname == "web")
        #expect(state.hasRun && !state.isRunning && !state.isPassing)
        let stopping = ContainerState(dockerJSON: ["State": ["Status": "running", "Running": false, "ExitCode": 0]])
        #expect(stopping.isPassing)
        #expect((String(repeating: "step: ", count: 200) + "the cause\n").asReason.hasSuffix("step: the cause"))
    }

    @Test func `networks sort by age, and a label marks those that a daemon created`() {
        let old = EngineNetwork(dockerJSON: ["Id": "b", "Created": "2024-01-01T00:00:00Z"])
        let new = EngineNetwork(
            dockerJSON: ["Id": "a", "Created": "2024-01-02T00:00:00Z", "Labels": ["conclave.network": "front"]])
        #expect(old < new)
        #expect(new.isOurs && !old.isOurs)
    }

    @Test func `an image from no registry is known by its ID, and brings its health check`() {
        let check: JSON = ["Test": ["CMD", "true"], "Interval": 2_000_000_000, "Retries": 3]
        let prepared = PreparedTask(
            dockerJSON: ["Id": "sha256:ab", "Config": ["Healthcheck": check]], name: ImageName("app"))
        #expect(prepared.imageDigest == "sha256:ab")
        #expect(prepared.health?.intervalMilliseconds == 2000)
        #expect(
            prepared.health.map(SpecWriter.inspect.healthJSON) == [
                "Test": ["CMD", "true"], "Interval": 2_000_000_000, "Timeout": 0, "Retries": 3, "StartPeriod": 0,
                "StartInterval": 0,
            ])
        #expect(HealthCheck(dockerJSON: ["Test": []]) == nil)
    }

    @Test func `API versions compare by number, not as text`() throws {
        #expect(try #require(APIVersion("1.9")) < APIVersion(1, 41))
        #expect(APIVersion("1.41.0") == nil)
    }

    @Test func `a mount's defaults are filled in for the engine, but not in a spec`() {
        var mount = Mount()
        mount.type = .tmpfs
        #expect(mount.dockerJSON["TmpfsOptions"]?["Mode"] == 0)
        #expect(mount.engineJSON["TmpfsOptions"]?["Mode"] == 0o1777)
        mount.type = .volume
        mount.source = "data"
        mount.volumeOptions = ["type": "nfs"]
        #expect(mount.dockerJSON["VolumeOptions"]?["DriverConfig"]?["Name"] == "")
        #expect(mount.engineJSON["VolumeOptions"]?["DriverConfig"]?["Name"] == "local")
        #expect(
            mount.engineVolumeJSON == ["Name": "data", "Driver": "local", "DriverOpts": ["type": "nfs"], "Labels": [:]])
    }

    @Test func `extra hosts are given to the engine with the name first`() {
        var program = ProgramSpec()
        program.hosts = ["10.0.0.1 db", "malformed", "10.0.0.2 a b"]
        #expect(program.engineHostsJSON == ["db:10.0.0.1", "a:10.0.0.2", "b:10.0.0.2"])
    }
}
