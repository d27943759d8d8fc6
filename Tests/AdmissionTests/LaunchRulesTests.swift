import Model
import Testing
import Wire

@testable import Admission
@testable import Store
@testable import StoreSupport

private func text(_ bytes: Int) -> String { String(repeating: "x", count: bytes) }

@Suite struct LaunchRulesTests {
    private func refusal(image: Bool = false, _ change: (inout ProgramSpec) -> Void) -> String {
        let fixture = StoreFixture()
        var spec = fixture.spec("web")
        var program = spec.task?.program ?? ProgramSpec()
        change(&program)
        spec.task?.program = program
        if image { spec.task?.container = ContainerSpec { $0.image = "nginx" } }
        do { try SpecAdmission.admitSpec(spec, fixture.store) } catch {
            return error.code == .invalid ? error.message : "another code"
        }
        return "none"
    }

    private func bind(_ source: String, _ target: String, _ propagation: String = "") -> [Mount] {
        [Mount { ($0.type, $0.source, $0.target, $0.propagation) = (.bind, source, target, propagation) }]
    }

    private func ulimit(_ name: String, _ value: Int64) -> Ulimit {
        Ulimit { ($0.name, $0.soft, $0.hard) = (name, value, value) }
    }

    @Test(arguments: [false, true]) func `what Linux takes from no runner is refused`(image: Bool) {
        let long = text(131_072)
        let cases: [(String, (inout ProgramSpec) -> Void)] = [
            ("none", { $0.environment = ["A=" + text(131_069)] }),
            ("the variable \"A\" has 131072 bytes", { $0.environment = ["A=" + text(131_070)] }),
            ("word 3 of the command has 131072 bytes", { $0.arguments = [long] }),
            ("word 3 of the command has a zero byte", { $0.arguments = ["a\0"] }),
            ("word 1 of the health check", { $0.health = HealthCheck { $0.test = ["CMD-SHELL", long] } }),
            ("word 2 of a verify command", { $0.reaction = Reaction { $0.verify = ["test", long] } }),
            ("at most 131072", { ($0.ulimits, $0.arguments) = ([ulimit("stack", 1 << 19)], [text(131_060)]) }),
            ("none", { $0.directory = "/" + text(255) }),
            ("a name in the working directory", { $0.directory = "/" + text(256) }),
            ("has 4096 bytes", { $0.mounts = bind("/srv", String(repeating: "/a", count: 2048)) }),
            ("none", { $0.user = "4294967294:staff" }),
            ("invalid user or group ID", { $0.user = "1:4294967295" }),
            ("open files", { $0.ulimits = [ulimit("nofile", 1 << 31)] }),
        ]
        for (expected, change) in cases {
            let message = refusal(image: image, change)
            #expect(message.contains(expected) && !message.contains("xxx"), "\(expected)")
        }
    }

    @Test func `the sandbox's limits hold for host programs alone`() {
        let cases: [(String, (inout ProgramSpec) -> Void)] = [
            ("bytes in its environment", { $0.environment = ["A=", "B=", "C="].map { $0 + text(100_000) } }),
            ("4097 variables", { $0.environment = (1...4094).map { "A\($0)=1" } }),
            ("8193 words", { $0.arguments = Array(repeating: "a", count: 8191) }),
            ("33 groups", { $0.groups = (1...33).map { "\($0)" } }),
            ("invalid user", { $0.user = "5:" }),
            ("17 ulimits", { $0.ulimits = Array(repeating: ulimit("core", 0), count: 17) }),
            ("unlimited open files", { $0.ulimits = [ulimit("nofile", -1)] }),
            ("nothing can be mounted", { $0.mounts = bind("/srv", "/dev/shm") }),
            ("nothing can be mounted", { $0.mounts = bind("/srv", "/run") }),
            ("only rprivate", { $0.mounts = bind("/srv", "/srv", "rslave") }),
            ("would expose", { $0.mounts = bind("/", "/host") }),
        ]
        for (expected, change) in cases {
            let (ofProgram, ofImage) = (refusal(change), refusal(image: true, change))
            #expect(ofProgram.contains(expected) && ofImage == "none", "\(expected)")
        }
    }

    @Test func `placeholders count with their results`() {
        let value = String(repeating: "{{.Task.ID}}", count: 300)
        #expect(refusal { $0.environment = (1...40).map { "A\($0)=\(value)" } }.contains("bytes in its environment"))
    }

    @Test func `a service's reaction counts once for each file`() {
        let message = refusal {
            $0.reaction = Reaction { $0.verify = ["test", text(100_000)] }
            $0.secrets = Array(repeating: SecretReference(), count: 30)
        }
        #expect(message.contains("bytes in each task"))
    }

    @Test func `settings that every engine refuses are refused`() {
        #expect(refusal(image: true) { $0.sysctls = ["vm.max_map_count": "1"] }.contains("vm.max_map_count"))
        #expect(refusal(image: true) { $0.sysctls = ["net/core/somaxconn": "1", "kernel.shmmax": "1"] } == "none")
        #expect(refusal(image: true) { $0.hosts = ["10.0.0 db"] }.contains("invalid IP address"))
        #expect(refusal(image: true) { $0.hosts = ["10.0.0.1 a", "[::1] b", "host-gateway c"] } == "none")
    }

    @Test func `a stored spec keeps its fault, and gets no new one`() {
        var fixture = StoreFixture()
        var spec = fixture.spec("web")
        spec.task?.program?.environment = ["A=" + text(140_000)]
        let outcome = fixture.service(spec)
        #expect(outcome.failure == nil)
        spec.task?.program?.hostname = "other"
        #expect(throws: Never.self) { try SpecAdmission.admitSpec(spec, fixture.store) }
        spec.task?.limits = Resources { $0.pids = (1 << 22) + 1 }
        #expect(throws: Failure.self) { try SpecAdmission.admitSpec(spec, fixture.store) }
    }
}
