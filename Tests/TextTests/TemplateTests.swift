import Testing
import Text

private let status: JSON = [
    "Name": "web", "Pid": 42, "Empty": "",
    "Members": [["Name": "m1", "Voter": true], ["Name": "m2", "Voter": false]],
    "Spec": ["Labels": ["env": "dev", "a-b": "c"], "Version": ["Index": 7]], "List": ["x", "y"],
]

private func fill(_ text: String, _ value: JSON = status) throws -> String { try Template(text).fill(value) }

private func complaint(_ text: String) -> String {
    do {
        return "filled: " + (try fill(text))
    } catch { return "\(error)" }
}

@Test(arguments: [
    ("plain", "plain"),
    ("{{.Name}} {{.Pid}}", "web 42"),
    ("{{.Spec.Version.Index}}", "7"),
    ("{{range .Members}}{{.Voter}} {{end}}", "true false "),
    ("{{range .Members}}{{.Name}}@{{$.Name}};{{else}}none{{end}}", "m1@web;m2@web;"),
    ("{{range .Nothing}}x{{else}}none{{end}}", "none"),
    ("{{if .Empty}}a{{else if .Pid}}b{{else}}c{{end}}d", "bd"),
    ("{{with .Spec.Labels}}{{.env}}{{end}}", "dev"),
    ("{{index .Spec.Labels \"a-b\"}}{{index .Spec.Labels \"gone\"}}", "c"),
    ("{{(index .Members 1).Name}}", "m2"),
    ("{{json .Spec.Labels}}", #"{"env":"dev","a-b":"c"}"#),
    ("{{.Spec.Labels}}", "map[a-b:c env:dev]"),
    ("{{.List}} {{join .List \",\"}} {{len .List}}", "[x y] x,y 2"),
    ("{{join \"-\" .Name .Pid \"x\"}}", "web-42-x"),
    ("{{.Name | upper}} {{lower \"ABC\"}}", "WEB abc"),
    ("{{if eq .Name \"web\"}}yes{{end}}", "yes"),
    ("{{eq \"\u{e9}\" \"e\u{301}\"}} {{lt \"e\u{301}\" \"f\"}}", "false true"),
    ("a {{- /* note */ -}} b", "ab"),
    ("{{\"}}\"}}", "}}"),
    ("{{if and .Name (not .Empty)}}ok{{end}}", "ok"),
    ("{{range .Members}}{{if .Voter}}{{range $.List}}{{.}}{{end}}{{else}}-{{end}}{{end}}", "xy-"),
    // These results are those of text/template in Go 1.19.
    (#"{{print 1 2}}|{{print "a" 1 2 "b" true nil .List}}"#, "1 2|a1 2btrue <nil> [x y]"),
    (#"{{println .Name 1}}{{println}}"#, "web 1\n\n"),
    (#"{{title "a-b c_d o'e 1x éa ßa"}}"#, "A-B C_d O'E 1x Éa ßa"),
    (#"{{pad .Name 1 2}}|{{pad .Empty 1 2}}|"#, " web  ||"),
    (#"{{slice .Name 1}} {{slice .Name 0 2}} {{slice .List 1 2 2}} {{slice .List}}"#, "eb we [y] [x y]"),
    (#"{{split "a::b::" "::"}} {{split "aé" ""}} {{len (split "" ",")}}"#, "[a b ] [a é] 1"),
    (#"{{range $k, $v := .Spec.Labels}}{{$k}}={{$v}};{{end}}"#, "a-b=c;env=dev;"),
    (#"{{range $i,$m:=.Members}}{{if $i}},{{end}}{{$m.Name}}{{end}}"#, "m1,m2"),
    (#"{{$x := 0}}{{range $e := .List}}{{$x = $e}}{{end}}{{$x}}"#, "y"),
    (#"{{$x := 1}}{{with $x := print $x 2}}{{$x}}{{end}} {{$x}}"#, "1 2 1"),
    (#"{{if $x := .Empty}}a{{else}}[{{$x}}]{{end}}"#, "[]"),
    (#"{{range .List}}{{range $.List}}{{.}}{{break}}{{end}}{{if 1}}{{continue}}{{end}}!{{end}}"#, "xx"),
    (#"{{and .Empty (index .List 9)}}{{or .Name (index .List 9)}}{{1 | and 2}}"#, "web1"),
    (#"{{"\x41\101\u00e9\r"}}"#, "AAé\r"),
    (#"{{printf "%-5s|%5s|%.2s|%q|% X" .Name .Name .Name "a\"\n" .Name}}"#, "web  |  web|we|\"a\\\"\\n\"|77 65 62"),
    (#"{{printf "%05d|%+d|%#x|%#o|%b|%c|%U" -42 1 255 8 5 65 233}}"#, "-0042|+1|0xff|010|101|A|U+00E9"),
    (
        #"{{printf "%.2f|%.0f|%08.3f|%e|%g|%v" 2.675 2.5 -9.9996 1234.5 0.00001 0.1}}"#,
        "2.67|2|-010.000|1.234500e+03|1e-05|0.1"
    ),
    (
        #"{{printf "%v|%q|%2s|%t|%T" .List .List .Spec.Labels true 1}}"#,
        "[x y]|[\"x\" \"y\"]|map[a-b: c env:dev]|true|int"
    ),
    (#"{{printf "%[2]s %[1]d%%" 1 "a"}}|{{printf "%*d|" -3 1}}{{.Pid | printf "%3d"}}"#, "a 1%|1  | 42"),
    (#"{{printf "%d %s %s" .Name 1}}"#, "%!d(string=web) %!s(int=1) %!s(MISSING)"),
    (#"{{printf "%" 1 "a"}}"#, "%!(NOVERB)%!(EXTRA int=1, string=a)"),
])
func `a template is filled as Go fills it`(template: String, expected: String) throws {
    #expect(try fill(template) == expected)
}

@Test func `a broken template says what is wrong`() {
    #expect(complaint("{{.Nam}}").contains("there is no field .Nam; there are: .Name .Pid"))
    #expect(complaint("{{.Name") == "invalid template: an action is not closed: \"}}\" is missing")
    #expect(complaint("{{if .Name}}x") == "invalid template: {{if}} is not closed: {{end}} is missing")
    #expect(complaint("{{end}}") == "invalid template: {{end}} without a block to end")
    #expect(complaint("{{frob .}}").contains("function \"frob\" not defined"))
    #expect(complaint("{{}}") == "invalid template: an action is empty")
    #expect(complaint("{{if 1}}{{$x := 1}}{{end}}{{$x}}") == "invalid template: undefined variable \"$x\"")
    #expect(complaint("{{$x = 1}}").contains("undefined variable"))
    #expect(complaint("{{$x, $y := 1}}").contains("only set variables"))
    #expect(complaint("{{break}}").contains("outside {{range}}"))
    #expect(complaint("{{slice .Name 2 4}}").contains("from 0 to 3"))
    #expect(complaint("{{slice .List 2 1}}").contains("from 0 to 2"))
    #expect(complaint("{{pad .Name -1 0}}").contains("pad needs"))
    #expect(complaint("{{len}}") == "invalid template: len was given 0 arguments")
    #expect(complaint("{{index .List 9}}").contains("out of range"))
    #expect(complaint("{{(.Name}}") == "invalid template: a \")\" is missing")
    #expect(complaint("{{.Name)}}").contains("too many"))
    #expect(complaint(String(repeating: "{{if .Name}}", count: 40)).contains("too deeply"))
    #expect(complaint(String(repeating: "x", count: 70_000)).contains("longer than"))
}

@Test func `a plain template has no blocks`() throws {
    #expect(try Template("a{{.Name}}{{index .List 0}}").isPlain)
    for text in ["{{if .Name}}{{end}}", "{{with .Name}}{{end}}", "x{{range .List}}{{end}}"] {
        #expect(try !Template(text).isPlain)
    }
    #expect(complaint("{{join .List \",\" \",\"}}") == "invalid template: join was given 3 arguments")
    #expect(complaint("{{join .Pid 1}}") == "invalid template: join needs a list, or strings")
}

@Test(arguments: [
    ("{{.ID}}\t{{lower .Spec.Name}}", "ID\tNAME"), ("{{.ID}}:{{truncate .Name 1}}\t{{len .List}}", "ID:NAME\tLIST"),
    (#"{{printf "%-4s\t%d" .ID .Pid}}"#, "ID  \tPID"), ("{{$n := .Name}}{{pad $n 1 0}}", " NAME"),
    ("{{range $k, $v := .Labels}}{{$k}}{{end}}\t{{slice .ID 0 8}}", "LABELS\tID"),
])
func `a table's headings stand where its fields do`(template: String, expected: String) throws {
    #expect(try Template(template).headingLine { $0.uppercased() } == expected)
}

@Test(arguments: [
    "{{pad .Name 9223372036854775807 9223372036854775807}}", "{{printf `%999999v` .List | len}}",
    "{{printf `%.999999f` 0.5 | len}}", "{{$x := .Name}}" + String(repeating: "{{$x = print $x $x}}", count: 64),
    String(repeating: "{{range $.List}}", count: 30) + String(repeating: "{{end}}", count: 30),
])
func `the work of a template is bounded`(text: String) throws {
    let template = try Template(text)
    #expect(throws: TextError.template("the output is too long")) {
        var left = 100_000
        _ = try template.fill(status, within: &left)
    }
}

@Test func `control characters of a value are escaped, and those of the template are not`() throws {
    let value: JSON = ["Name": "a\n\u{1b}[2J\u{202e}", "List": ["x\ty", "z"], "Labels": ["k\r": "v\n"]]
    for (template, expected) in [
        ("{{.Name}}\t", #"a\n\x1b[2J\u{202e}"# + "\t"), (#"{{join .List "\n"}}"#, "x\\ty\nz"),
        ("{{range .List}}{{.}}\n{{end}}", "x\\ty\nz\n"), ("{{.Labels}}", #"map[k\r:v\n]"#),
        ("{{print (index .List 0)}}", #"x\ty"#), ("{{json .Name}}", #""a\n\u001b[2J\u202e""#),
        (#"{{range $k, $v := .Labels}}{{println $k $v}}{{end}}"#, #"k\r v\n"# + "\n"),
        (#"{{$x := index .List 0}}{{$y := printf "%s\t%q%c" $x $x 27}}{{$y}}"#, "x\\ty\t" + #""x\ty"\x1b"#),
        (#"{{printf (index .List 0)}}{{or "" "\n"}}{{len (index .List 0)}}"#, "x\\ty\n3"),
        (#"{{printf "%d\n" .Labels "\t"}}"#, #"map[%!d(string=k\r):%!d(string=v\n)]"# + "\n%!(EXTRA string=\t)"),
        ("{{.List | json | print .Labels}}", #"map[k\r:v\n]["x\ty","z"]"#),
    ] {
        #expect(try Template(template).fill(value) == expected)
    }
}
