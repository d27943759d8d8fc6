import Compose
import Model
import Testing

// Where Swarm reads a text differently, a warning says so, and shows no value.

@Test(arguments: [
    ("ab #cd", "ab"), ("'a'b", "a"), ("pa$$word", "pa$word"), ("\"x y\"", "x y"), ("\"abc\nB=d\"", "abc\nB=d"),
    ("pa$word", "pa"),
])
func `an env_file keeps Compose's reading, with a warning`(written: String, value: String) {
    let read = ReadStack(service: "env_file: e", envFile: "Z=1\nA=\(written)\n")
    #expect(read.program.environment == ["Z=1", "A=\(value)"])
    #expect(
        read.says("e:2: the value of A", "format: raw") && !read.says(written) && !read.says("word"), "\(read.said)")
    let raw = ReadStack(service: "env_file: [{path: e, format: raw}]", envFile: "A=\(written)\n")
    #expect(raw.program.environment.joined(separator: "\n") == "A=\(written)" && raw.said.isEmpty)
}

@Test(arguments: ["\"abc", "'it's'", "a${"])
func `a value that Compose can't read is literal, as in Swarm`(value: String) {
    let read = ReadStack(service: "env_file: e", envFile: "A=\(value)\nB=1\n")
    #expect(read.program.environment == ["A=\(value)", "B=1"] && read.says("e:1: the value of A is taken literally"))
}

@Test func `a carriage return alone ends a line of variables`() {
    #expect(ReadStack(service: "env_file: e", envFile: "A=1\rB=2\r").program.environment == ["A=1", "B=2"])
}

@Test(arguments: [
    ("a$$b", "a$b", true), ("pa$word", "pa", true), ("a$$$$b", "a$$b", true), ("$2y$05$abc", "$2y$05$abc", false),
    ("{{.Node.ID}}", "{{.Node.ID}}", false),
])
func `a default that is expanded gets a warning`(written: String, value: String, isWarned: Bool) {
    let keys = "environment: {A: '${X:-\(written)}'}, deploy: {}"
    let read = ReadStack(service: keys, "version: '3'")
    #expect(read.program.environment == ["A=\(value)"])
    #expect(isWarned ? read.says("f:1: the default of X") && !read.says("word") : read.said.isEmpty, "\(read.said)")
    #expect(ReadStack(service: keys, variables: ["X": "1"]).said.isEmpty)
}

@Test(arguments: [
    ("restart: 'no'", "Swarm restarts the task"), (#"command: 'echo "a\nb"'"#, "Swarm drops it"),
    ("command: 'echo a #b'", "Swarm drops the rest"), ("network_mode: host", "Swarm ignores it"),
    ("tmpfs: '/a:noexec'", "'noexec'"),
])
func `a key that Swarm reads differently gets a warning`(key: String, warning: String) {
    let read = ReadStack(service: key)
    #expect(read.isTaken && read.says(warning), "\(read.said)")
}

@Test func `a mode in Docker's decimal form gets a warning with both readings`() {
    let read = ReadStack(service: "secrets: [{source: s, mode: 511}]", "secrets: {s: {external: true}}")
    #expect(read.says("0511", "0777"))
}

@Test func `a later file that gives a secret a second target gets a warning`() {
    let base = "services: {web: {image: app, secrets: [s]}}\nsecrets: {s: {external: true}}"
    let added = ReadStack(base, "services: {web: {secrets: [{source: s, target: t}]}}")
    #expect(added.program.secrets.map(\.target?.name) == ["s", "t"] && added.says("g:1: ", "secrets: !override"))
    let moved = ReadStack(base, "services: {web: {secrets: !override [{source: s, target: t}]}}")
    #expect(moved.program.secrets.map(\.target?.name) == ["t"] && moved.said.isEmpty)
    #expect(ReadStack(base, "services: {web: {secrets: [{source: s, mode: 0400}]}}").said.isEmpty)
}

@Test(arguments: ["[N, M]", "{N: , M: }"])
func `the merged file needs no variables, and its numbers are numbers`(environment: String) {
    let read = ReadStack(
        service: "environment: \(environment), labels: {replicas: $R}, tty: $T, deploy: {replicas: $R}",
        variables: ["N": "$1", "R": "2", "T": "true"])
    #expect(ReadStack(read.whole).service == read.service && read.program.environment == ["N=$1"])
    for line in ["deploy:\n      replicas: 2\n", "labels:\n      replicas: \"2\"\n", "tty: true\n"] {
        #expect(read.whole.contains(line), "\(read.whole)")
    }
}
