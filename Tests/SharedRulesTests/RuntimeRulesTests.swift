import Model
import Testing
import Wire

@testable import SharedRules
@testable import Store

@Suite struct RuntimeRulesTests {
    private func refusal(isContainer: Bool = true, _ edit: (inout TaskSpec, inout ProgramSpec) -> Void) -> String {
        var (task, program) = (TaskSpec(), ProgramSpec { $0.command = ["app"] })
        if isContainer { task.container = ContainerSpec { $0.image = "centos" } }
        edit(&task, &program)
        task.program = program
        do { try TaskSpecRules.checkTaskSpec(task) } catch { return error.message }
        return "none"
    }

    private func device(_ source: String, _ target: String = "", _ permissions: String = "") -> Device {
        Device { ($0.source, $0.target, $0.permissions) = (source, target, permissions) }
    }

    @Test func `the usual options are accepted`() {
        let said = refusal { task, program in
            task.logging = LogDriver { ($0.name, $0.options) = ("grafana/loki:latest", ["loki-url": "http://a/b c"]) }
            program.sysctls = ["net.ipv4.ip_local_port_range": "1024\t65000", "net/ipv4/conf/eth0.7/forwarding": "1"]
            program.dns = DNSConfig {
                ($0.servers, $0.search, $0.options) = (
                    ["192.0.2.1", "2001:db8::1"], ["a.test", "."], ["ndots:2", "use-vc"]
                )
            }
            program.devices = [device("/dev/net/tun"), device("/dev/sda", "/dev/xvda", "rw")]
            (program.shmBytes, program.oomScoreAdjustment) = (1 << 30, -1000)
        }
        #expect(said == "none")
    }

    @Test(arguments: ["", "a b", "a\nnameserver 192.0.2.9", "a;b", "a\0", String(repeating: "a", count: 300)])
    func `a name that is not one word is refused`(text: String) {
        #expect(refusal { $1.dns = DNSConfig { $0.servers = [text] } }.hasPrefix("invalid DNS server"))
        #expect(refusal { $1.dns = DNSConfig { $0.search = [text] } }.hasPrefix("invalid DNS search domain"))
        #expect(refusal { $1.dns = DNSConfig { $0.options = [text] } }.hasPrefix("invalid DNS option"))
        #expect(refusal { $1.sysctls = ["net.\(text)": "1"] }.hasPrefix("invalid sysctl"))
        #expect(
            refusal { task, _ in task.logging = LogDriver { $0.options = [text: "1"] } }.hasPrefix("invalid log option")
        )
    }

    @Test func `paths, permissions and numbers are checked`() {
        for path in ["dev/sda", "/dev/../etc/shadow", "/dev/a:b", "/", "/dev/a\n"] {
            #expect(refusal { $1.devices = [device(path)] }.hasPrefix("invalid device path"), "\(path)")
            #expect(refusal { $1.devices = [device("/dev/a", path)] }.hasPrefix("invalid device path"), "\(path)")
        }
        for letters in ["x", "rr"] {
            #expect(refusal { $1.devices = [device("/dev/a", "", letters)] }.hasPrefix("invalid permissions"))
        }
        #expect(refusal { $1.devices = [device("/dev/a"), device("/dev/b", "/dev//a")] }.hasPrefix("two devices"))
        #expect(refusal { $1.sysctls = ["net/../../etc": "1"] }.hasPrefix("invalid sysctl"))
        #expect(refusal { $1.sysctls = ["net.a": "1\n2"] }.hasPrefix("the value of the sysctl net.a"))
        #expect(refusal { $1.oomScoreAdjustment = 1001 }.contains("[-1000, 1000]"))
        #expect(refusal { $1.shmBytes = .max }.hasPrefix("invalid shm size"))
        #expect(refusal { $1.devices = (0...256).map { device("/dev/d\($0)") } }.contains("at most 256 devices"))
    }

    @Test func `a host program can have a shm size and name servers, and none of the rest`() {
        #expect(refusal(isContainer: false) { $1.shmBytes = 1 << 20 } == "none")
        #expect(refusal(isContainer: false) { $1.dns = DNSConfig { $0.servers = ["192.0.2.1"] } } == "none")
        let refused = [
            refusal(isContainer: false) { task, _ in task.logging = LogDriver() },
            refusal(isContainer: false) { $1.sysctls = ["net.a": "1"] },
            refusal(isContainer: false) { $1.devices = [device("/dev/a")] },
            refusal(isContainer: false) { $1.oomScoreAdjustment = 1 },
        ]
        #expect(refused.allSatisfy { $0.hasPrefix("a host program can't have") }, "\(refused)")
    }
}
