import Bytes
import Containers
import DockerJSON
import Glibc
import HTTP
import Model
import Platform
import TestSupport
import Testing
import Text
import Wire

@testable import ContainerRunning
@testable import HostAccess

@Suite struct ContainerPartsTests {
    @Test func `the last message of a pull decides its outcome however the bytes are split`() {
        let text = #"{"status":"Pulling"}"# + "\n" + #"{"error":"x","errorDetail":{"message":"no such host"}}"# + "\n"
        for size in 1...text.utf8.count {
            var progress = PullProgress()
            progress.head.status = 200
            let bytes = Bytes(utf8: text)
            for start in stride(from: 0, to: bytes.count, by: size) {
                progress.parseProgress(bytes.slice(start..<min(bytes.count, start + size)))
            }
            #expect(progress.outcome.failure == .refused(status: 200, "no such host"))
        }
        var good = PullProgress()
        good.head.status = 200
        good.parseProgress(Bytes(utf8: #"{"status":"Downloaded"}"#))
        #expect(good.outcome.failure == nil)
        var long = PullProgress()
        long.head.status = 500
        long.parseProgress(Bytes([UInt8](repeating: 0x78, count: 100_000) + Array("\n{\"message\":\"denied\"}".utf8)))
        #expect(long.outcome.failure == .refused(status: 500, "denied"))
    }

    @Test func `a download that repeats its last line has not advanced`() {
        var progress = PullProgress()
        let advances = [("a", 5), ("a", 5), ("b", 5), ("a", 6), ("b", 5)].map { layer, bytes in
            let line = #"{"status":"Downloading","id":"\#(layer)","progressDetail":{"current":\#(bytes)}}"#
            return progress.parseProgress(Bytes(utf8: line + "\n"))
        }
        #expect(advances == [true, false, true, true, false])
    }

    @Test func `the engine's hard limits cap a container's ulimits`() {
        let text = """
            Limit                     Soft Limit           Hard Limit           Units
            Max processes             90000                95000                processes
            Max open files            1024                 20000                files
            """
        let limits = EngineLimits(parsing: text)
        #expect(limits.openFiles == 20_000 && limits.processes == 95_000)
        let given = limits.ulimits(of: [])
        #expect(given.map(\.name) == ["nofile", "nproc"])
        #expect(given.map(\.hard) == [20_000, 95_000])
        let own = Ulimit {
            $0.name = "nofile"
            $0.soft = 10
            $0.hard = 20
        }
        #expect(limits.ulimits(of: [own]).map(\.hard) == [20, 95_000])
        let free = EngineLimits(parsing: "Max processes  unlimited  unlimited  processes\n").ulimits(of: [])
        #expect(free.map(\.hard) == [1_048_576, -1])
    }

    @Test func `a container record is read back as it was written`() {
        var record = ContainerRecord()
        record.boot = "5f0c"
        #expect(ContainerRecord(parsing: record.text) == record)
        record.id = "2d64"
        record.program = RecordedProcess(pid: 4713, startTime: 998_879)
        record.stopSignal = 2
        record.watchdog = RecordedProcess(pid: 4714, startTime: 998_880)
        #expect(ContainerRecord(parsing: record.text) == record)
        #expect(ContainerRecord(parsing: "program x y\nid\n\u{0}") == ContainerRecord())
    }

    @Test func `a real engine's recorded container state is parsed correctly`() throws {
        let lines = try VectorFolder("Tests/RunnersTests/Vectors").text("container-inspect.jsonl").split(
            separator: "\n")
        var states: [ContainerState] = []
        for line in lines {
            let exchange = try JSON.read(String(line))
            guard exchange["req"]?["path"]?.string?.hasSuffix("/json") == true, let body = exchange["resp"]?["body"]
            else { continue }
            let said = body.text
            var parser = HTTPResponseParser()
            let size = String(said.utf8.count, radix: 16)
            let answer = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n\(size)\r\n\(said)\r\n0\r\n\r\n"
            var whole: [UInt8] = []
            for case .body(let bytes) in try parser.parseResponse(Bytes(utf8: answer)) { whole += bytes }
            states.append(ContainerState(dockerJSON: try JSON.read(whole)))
        }
        #expect(!states.isEmpty)
        for state in states { #expect(state.isRunning && state.pid > 1 && state.hasRun && state.id.count == 64) }
    }

    // MARK: - Requests to the engine

    private func plan(_ change: (inout TaskLaunch, inout ProgramSpec) -> Void) -> JSON {
        var launch = TaskLaunch()
        launch.task = TaskID(high: 1, low: 2)
        launch.name = "web.1"
        launch.hostname = "web-1"
        launch.secretsDirectory = "/r/secrets"
        launch.spec.container = ContainerSpec {
            $0.image = "centos"
            $0.labels = ["tier": "front"]
        }
        var program = ProgramSpec()
        change(&launch, &program)
        launch.spec.program = program
        return ContainerPlan(launch: launch, limits: EngineLimits(parsing: ""), node: "/state").body()
    }

    @Test func `secrets are bound as a read-only directory, and ulimits are always set`() {
        let body = plan { _, program in program.secrets = [SecretReference(target: "db")] }
        let host = body["HostConfig"]
        #expect(host?["Mounts"]?.array?.first?["Source"] == "/r/secrets")
        #expect(host?["Mounts"]?.array?.first?["Target"] == "/run/secrets")
        #expect(host?["Mounts"]?.array?.first?["ReadOnly"] == true)
        #expect(host?["Ulimits"]?.array?.count == 2)
        #expect(host?["NetworkMode"] == "bridge")
        #expect(host?["RestartPolicy"]?["Name"] == "no")
        #expect(body["Labels"]?["tier"] == "front")
        #expect(body["Labels"]?["conclave.node"] == "/state")
        #expect(body["Image"] == "centos:latest")
        #expect(body["Entrypoint"] == nil && body["Cmd"] == nil && body["User"] == nil)
    }

    @Test func `a json-file log stays bounded, and other drivers get only their own options`() {
        func config(_ logging: LogDriver?) -> JSON? {
            plan { launch, _ in launch.spec.logging = logging }["HostConfig"]?["LogConfig"]
        }
        #expect(config(nil) == ["Type": "json-file", "Config": ["max-file": "2", "max-size": "8388608"]])
        #expect(
            config(LogDriver { $0.options = ["max-size": "1m"] })?["Config"] == ["max-file": "2", "max-size": "1m"])
        #expect(config(LogDriver { $0.name = "syslog" }) == ["Type": "syslog", "Config": [:]])
    }

    @Test func `a log driver that Podman lacks is refused by name`() {
        var launch = TaskLaunch()
        launch.spec.container = ContainerSpec { $0.image = "centos" }
        launch.spec.logging = LogDriver { $0.name = "fluentd" }
        var plan = ContainerPlan(launch: launch, limits: EngineLimits(parsing: ""), node: "/state")
        #expect(plan.refusal(credentials: nil) == nil)
        plan.isForPodman = true
        #expect(plan.refusal(credentials: nil)?.hasPrefix("Podman has no log driver fluentd") == true)
        launch.spec.program = ProgramSpec {
            $0.mounts = [Mount { ($0.type, $0.target) = (.volume, "/h,source=other") }]
        }
        plan = ContainerPlan(launch: launch, limits: EngineLimits(parsing: ""), node: "/state", isForPodman: true)
        #expect(plan.refusal(credentials: nil)?.hasPrefix("Podman would read a part of the path /h,source") == true)
    }

    @Test(arguments: [(1_000_000, 10_000_000), (8_000_000_000, 2_000_000_000)] as [(UInt64, UInt64)])
    func `limits are fitted to what Docker takes`(asked: UInt64, given: UInt64) {
        var launch = TaskLaunch()
        launch.limits = TaskLimits(memoryBytes: 4 << 20, nanoCPUs: asked)
        let plan = ContainerPlan(launch: launch, limits: EngineLimits(parsing: ""), node: "n", nanoCPUs: 2_000_000_000)
        let host = plan.body()["HostConfig"]
        #expect(host?["Memory"] == 6_291_456 && host?["NanoCpus"] == JSON(given))
    }

    @Test func `a program's spec is passed to the engine`() {
        let body = plan { launch, program in
            program.command = ["/bin/sh"]
            program.arguments = ["-c", "true"]
            program.terminal = true
            program.openInput = true
            program.readOnly = true
            program.usesInit = true
            program.user = "app"
            program.groups = ["audio"]
            program.directory = "/srv"
            program.stopSignal = "INT"
            program.hosts = ["10.0.0.1 db"]
            program.capabilitiesAdded = ["CAP_NET_ADMIN"]
            program.capabilitiesDropped = ["ALL"]
            launch.limits = TaskLimits(memoryBytes: 1 << 26, processes: 20, nanoCPUs: 500_000_000)
            let mount = Mount {
                $0.type = .tmpfs
                $0.target = "/cache"
            }
            program.mounts = [mount]
            for name in ["front", "back"] {
                let network = NetworkAttachment {
                    $0.network = name
                    $0.aliases = ["web"]
                }
                launch.spec.networks.append(network)
            }
        }
        let host = body["HostConfig"]
        #expect(body["Entrypoint"] == ["/bin/sh"] && body["Cmd"] == ["-c", "true"])
        #expect(body["Tty"] == true && body["OpenStdin"] == true)
        #expect(body["User"] == "app" && body["WorkingDir"] == "/srv" && body["StopSignal"] == "INT")
        #expect(host?["ReadonlyRootfs"] == true && host?["Init"] == true && host?["GroupAdd"] == ["audio"])
        #expect(host?["ExtraHosts"] == ["db:10.0.0.1"])
        #expect(host?["CapAdd"] == ["CAP_NET_ADMIN"] && host?["CapDrop"] == ["ALL"])
        #expect(host?["Memory"] == 67_108_864 && host?["MemorySwap"] == 67_108_864)
        #expect(host?["PidsLimit"] == 20 && host?["NanoCpus"] == 500_000_000)
        #expect(host?["Mounts"]?.array?.first?["TmpfsOptions"]?["Mode"] == 1023)
        #expect(host?["NetworkMode"] == "front")
        #expect(body["NetworkingConfig"]?["EndpointsConfig"]?["front"]?["Aliases"] == ["web"])
    }

    @Test(arguments: [
        ([], "/data", []), (["/etc/key"], "/data", ["/.conclave-secrets", "/etc/key"]),
        (["/srv/app/key"], "/srv/app", ["/.conclave-secrets", "/srv/app/key"]),
        (["db"], "/var/run", ["/.conclave-root", "/.conclave-root/root/run/secrets"]),
        (
            ["/lib/key"], "/a/b/lib",
            ["/.conclave-root", "/.conclave-root/here/root/.conclave-secrets", "/.conclave-root/here/root/lib/key"]
        ),
    ])
    func `a task's files are mounted after every mount that may cover them, and only where they are needed`(
        targets: [String], mounted: String, expected: [String]
    ) {
        let body = plan { _, program in
            program.secrets = targets.map(SecretReference.init(target:))
            program.mounts = [Mount()]
            program.mounts[0].target = mounted
        }
        #expect(body["HostConfig"]?["Mounts"]?.array?.dropFirst().compactMap { $0["Target"]?.string } == expected)
    }

    @Test func `a mount is covered by one on top of it or over a folder above it, and by no other`() {
        let rows = [
            "1 0 /", "2 1 /a/key", "3 1 /a", "4 3 /a/key", "5 1 /ab", "6 5 /ab/c/key", "7 5 /ab", "8 1 /key",
            "9 8 /key",
        ]
        let lines = rows.map { $0.split(separator: " ") }.map { "\($0[0]) \($0[1]) 0:1 / \($0[2]) rw - tmpfs x rw" }
        let table = MountTable(parsing: lines.joined(separator: "\n"))
        #expect(table.mounts.map { table.cover(of: $0)?.id } == [nil, "3", nil, nil, "7", "7", nil, "9", nil])
    }

    @Test func `only targets outside the bound folders are mounted files`() {
        var launch = TaskLaunch()
        var program = ProgramSpec()
        for name in ["/etc/app.conf", "app", "/run/configs/x"] {
            var config = ConfigReference()
            config.target = FileTarget { $0.name = name }
            program.configs.append(config)
        }
        launch.spec.program = program
        launch.configsDirectory = "/memory/configs"
        let files = ContainerLayout(launch).files
        #expect(files.map(\.target) == ["/etc/app.conf"])
        #expect(files.map(\.source) == ["/memory/mounted/0/file"])
    }
}

extension Result {
    fileprivate var failure: Failure? { if case .failure(let error) = self { error } else { nil } }
}
