import Meanings
import Model
import Testing
import Text

@testable import Compose

struct OwnTemplateTests {
    private func filled(_ variable: String) throws -> String {
        var allowance = StoreLimits.filledTogetherBytes
        return try Template(variable.variableValue, .placeholders).fill(["Task": ["Slot": "7"]], within: &allowance)
    }

    @Test(arguments: [
        "eu868/gateway/{{ .GatewayID }}/event/{{ .EventType }}", #"{"a":{{.A}}}"#, "a {{- .B.Task -}} é",
        "{{ $.Name | upper }}",
        #"{{ printf "}} {{ .Task" .Name }}"#, "{{range .Alerts}}{{if .Service}}{{.}}{{else}}-{{end}}{{end}}",
        "{{$name := .Name}}{{$name}}", #"{{ index .Labels "secret" }}"#, "{{ .TaskName }}", "{{.}}", "a{{ json . }}b",
    ])
    func `a program's own template reaches its task as it is written`(value: String) throws {
        #expect(try filled(try #require(OwnTemplate.escaped("A=" + value))) == value)
    }

    @Test func `placeholders and secrets beside it are still filled in`() throws {
        #expect(try filled(try #require(OwnTemplate.escaped("A={{.ID}}-{{.Task.Slot}}"))) == "{{.ID}}-7")
        #expect(OwnTemplate.escaped(#"A={{secret "db"}}{{.ID}}"#) == #"A={{secret "db"}}{{"{{"}}.ID}}"#)
    }

    @Test(arguments: [
        "plain", "{{.Task.Slott}}", #"{{secrte "db"}}"#, #"{{.ID}}{{secrte "db"}}"#, #"{{.secret "db"}}"#, "{{ .ID",
        #"{{if .Debug}}{{secret "db"}}{{end}}"#, "{{with .Service.Labels}}{{.tier}}{{end}}", #"{{"{{"}} .ID }}"#,
        "{{/* .ID */}}", "{{$slot := .Task.Slot}}{{$slot}}", #"{{index . "Task" "Slot"}}"#,
        "{{with .Task.Slot}}{{.}}{{end}}",
    ])
    func `anything else is left to the manager`(value: String) {
        #expect(OwnTemplate.escaped("A=" + value) == nil)
    }

    @Test func `a stack gets a note that names the variable and shows no value`() throws {
        let read = ReadStack(service: "restart: always, env_file: e", envFile: "A=1\nTOPIC=gateway/{{ .GatewayID }}")
        #expect(read.says("e:2: ", "TOPIC stays text") && !read.says("Gateway"), "\(read.said)")
        #expect(try read.program.environment.map(filled) == ["1", "gateway/{{ .GatewayID }}"])
        #expect(read.definition.composeDifferences.isEmpty)
    }
}
