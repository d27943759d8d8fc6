import Model
import Testing
import Wire

@testable import SharedRules
@testable import Store
@testable import StoreSupport

@Suite struct PlaceholderTests {
    private func spec(
        _ fixture: StoreFixture, environment: [String] = [], hostname: String = "", mounts: [Mount] = []
    ) -> ServiceSpec {
        var spec = fixture.spec("web")
        spec.labels["tier"] = "front"
        spec.task?.program?.environment = environment
        spec.task?.program?.hostname = hostname
        spec.task?.program?.mounts = mounts
        return spec
    }

    private func bind(_ source: String, _ target: String) -> Mount {
        Mount {
            $0.type = .bind
            $0.source = source
            $0.target = target
        }
    }

    /// The second task of `web`, on node m1.
    private func placeholders(_ spec: ServiceSpec) -> Placeholders {
        let service = Service { $0.spec = spec }
        let task = StoredTask {
            $0.id = TaskID(high: 3, low: 2)
            $0.serviceID = ServiceID(high: 7, low: 1)
            $0.serviceName = spec.name
            $0.slot = 2
            $0.nodeID = NodeID(high: 1, low: 0)
        }
        let node = Node {
            $0.name = "m1"
            $0.description = NodeDescription()
            $0.description?.os = "linux"
            $0.description?.architecture = "x86_64"
        }
        return Placeholders(task, service, on: node)
    }

    @Test(arguments: [
        ("{{.Node.Hostname}}", "m1"), ("{{.Service.Name}}-{{ .Task.Slot }}", "web-2"),
        ("{{.Node.ID}}", "\(NodeID(high: 1, low: 0))"), ("{{.Service.ID}}", "\(ServiceID(high: 7, low: 1))"),
        ("{{.Task.ID}}", "\(TaskID(high: 3, low: 2))"), ("{{.Task.Name}}", "web.2.\(TaskID(high: 3, low: 2))"),
        ("{{.Node.Platform.OS}}/{{.Node.Platform.Architecture}}", "linux/x86_64"),
        ("{{index .Service.Labels \"tier\"}}{{index .Service.Labels \"none\"}}", "front"),
        ("{{.Service.Labels.tier | upper}}", "FRONT"), ("{{join \"-\" .Service.Name .Task.Slot}}", "web-2"),
        ("{{print 1 2}}", "12"), (#"{{"\x41\r"}}"#, "x41r"),
        ("a{{\"{{\"}}b", "a{{b"), ("{\"a\":{\"b\":1}}", "{\"a\":{\"b\":1}}"),
    ])
    func `placeholders are replaced with the task's own facts`(text: String, expected: String) throws {
        let fixture = StoreFixture()
        let spec = spec(
            fixture, environment: ["A=\(text)", "{{.B}}=b"],
            mounts: [bind("/srv/{{.Node.Hostname}}", "/data/{{.Task.Slot}}")])
        let program = try placeholders(spec).filled(spec.task?.program ?? ProgramSpec())
        #expect(program.environment == ["A=\(expected)", "{{.B}}=b"])
        #expect(program.mounts[0].source == "/srv/m1" && program.mounts[0].target == "/data/2")
    }

    @Test func `a host name is filled in too, and the stored spec stays as it was written`() throws {
        var fixture = StoreFixture()
        let spec = spec(fixture, hostname: "{{.Service.Name}}-{{.Task.Slot}}.{{.Node.Hostname}}")
        #expect(fixture.service(spec).failure == nil)
        let stored = try fixture.store.findService("web").spec
        #expect(stored?.task?.program?.hostname == "{{.Service.Name}}-{{.Task.Slot}}.{{.Node.Hostname}}")
        #expect(try placeholders(spec).filled(stored?.task?.program ?? ProgramSpec()).hostname == "web-2.m1")
    }

    @Test(arguments: [
        ("{{.Node.Name}}", "there is no field .Name; there are: .ID .Hostname .Platform"),
        ("{{.Nod.ID}}", "there is no field .Nod; there are: .Service .Node .Task"),
        ("{{.Node.ID", "\"}}\" is missing"), ("{{vault \"db\"}}", "function \"vault\" not defined"),
        ("{{$x := 1}}", "variables are not supported"), ("{{1, 2}}", "\",\" is not understood"),
        (
            "{{printf `a`}}",
            "there are: and eq ge gt index join json le len lower lt ne not or print split truncate upper"
        ),
        ("{{split `a` `bc`}}", "one character"), ("{{or 1 .Nod}}", "there is no field .Nod"),
        ("{{if .Node.ID}}{{range .}}x{{end}}{{end}}", "can't be used here"),
        ("{{range .Service.Labels}}x{{end}}", "can't be used here"),
        ("{{.Service.Labels.none}}", "there is no field .none; there are: .long .tier"),
        (String(repeating: "x", count: 4096) + "{{.Node.ID}}", "at most 4096 bytes"),
        (
            String(repeating: "{{.Service.Labels}}", count: 215) + String(repeating: "{{json .}}", count: 1),
            "16384 bytes"
        ),
    ])
    func `a malformed placeholder is refused when a service is created or changed`(text: String, why: String) throws {
        var fixture = StoreFixture()
        var spec = spec(fixture, environment: ["A=1", "B=\(text)"])
        spec.labels["long"] = String(repeating: "y", count: 100)
        let failure = fixture.service(spec).failure
        #expect(failure?.code == .invalid)
        #expect(failure?.message == "the variable B has a placeholder that can't be filled in")
        #expect(failure?.why.contains(why) == true, "\(failure?.why ?? "")")
        var good = spec
        good.task?.program?.environment = []
        #expect(fixture.service(good).failure == nil)
        #expect(fixture.update("web", spec).failure?.code == .invalid)
    }

    @Test func `a placeholder's result must be valid for its field`() {
        var fixture = StoreFixture()
        #expect(
            fixture.service(spec(fixture, hostname: "{{.Service.ID}}/x")).failure?.message.hasPrefix("invalid hostname")
                == true)
        let outcome = fixture.service(spec(fixture, mounts: [bind("/a", "{{index .Service.Labels \"none\"}}/..")]))
        #expect(outcome.failure?.message.hasPrefix("invalid mount target") == true)
        let twice = [bind("/a", "/{{.Service.Name}}"), bind("/b", "/web")]
        #expect(
            fixture.service(spec(fixture, mounts: twice)).failure?.message.hasPrefix("ContainerSpec: duplicate mount")
                == true
        )
    }

    @Test(arguments: [
        // Each `json` escapes the previous result, which doubles its length.
        "{{\"x\"" + String(repeating: " | json", count: 64) + "}}",
        "{{join (split \"" + String(repeating: "a", count: 1500) + "\" \"a\") \""
            + String(repeating: "b", count: 1500) + "\"}}",
    ])
    func `a template whose output is too long is refused`(text: String) {
        var fixture = StoreFixture()
        let failure = fixture.service(spec(fixture, environment: ["A=\(text)"])).failure
        #expect(failure?.code == .invalid)
        #expect(failure?.why.contains("output is too long") == true, "\(failure?.why ?? "")")
    }

    @Test func `a template with large intermediate results is refused even if its output is short`() {
        var fixture = StoreFixture()
        let text = "{{.Service.Labels" + String(repeating: "|or", count: 1300) + "|len}}"
        var spec = spec(fixture, environment: (0..<200).map { "A\($0)=\(text)" })
        for number in 0..<10_000 { spec.labels["\(number)"] = "" }
        #expect(fixture.service(spec).failure?.why.contains("output is too long") == true)
    }

    @Test func `all texts of a task together are bounded, too`() {
        var fixture = StoreFixture()
        var spec = spec(fixture, environment: (0..<20).map { "A\($0)={{.Service.Labels.long}}" })
        spec.labels["long"] = String(repeating: "y", count: 16_000)
        #expect(fixture.service(spec).failure == nil)
        spec.task?.program?.environment = (0..<40).map { "A\($0)={{.Service.Labels.long}}" }
        #expect(fixture.update("web", spec).failure?.code == .invalid)
    }
}
