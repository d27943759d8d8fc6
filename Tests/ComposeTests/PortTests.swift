import Compose
import Model
import Testing

private func shown(_ ports: [PortConfig]) -> String {
    ports.map { "\($0.publishedText)>\($0.target)\($0.isHostMode ? " host" : "")" }.joined(separator: ", ")
}

@Test(arguments: [
    ("80", "0/tcp>80"), ("8080:80", "8080/tcp>80"), ("53:53/UDP", "53/udp>53"), ("65535:1", "65535/tcp>1"),
    ("8-9", "0/tcp>8, 0/tcp>9"), ("8-9:18-19/udp", "8/udp>18, 9/udp>19"), ("8-9:80", "8/tcp>80, 9/tcp>80"),
    ("127.0.0.1:8080:80", "127.0.0.1:8080/tcp>80"), ("127.0.0.1::80", "127.0.0.1:0/tcp>80"),
    ("[::1]:8080:80", "[::1]:8080/tcp>80"), ("FE80::1:8080:80", "[fe80::1]:8080/tcp>80"),
    ("0.0.0.0:8080:80", "8080/tcp>80"), ("[::]:8080:80", "8080/tcp>80"), ("target=80", "0/tcp>80"),
    ("published=8080,target=80,protocol=udp,mode=host,address=10.0.0.1", "10.0.0.1:8080/udp>80 host"),
])
func `each form of a port is read`(text: String, expected: String) throws {
    #expect(shown(try PortSyntax.read(text)) == expected)
}

@Test(arguments: [
    ("", "the task's port is missing"), ("80:", "the task's port is missing"), ("0", "the port 0 is out of range"),
    ("65536:80", "the port 65536 is out of range"), ("99999999999:80", "the port 99999999999 is out of range"),
    ("+80", "neither a port nor a range"), ("9-8", "ends before it starts"), ("1-2:1-3", "2 published ports"),
    ("1-4097", "the range has 4097 ports"), ("80/sctp", "neither tcp nor udp"), ("web:80:80", "not an IPv4 or IPv6"),
    ("127.0.0.1:80", "followed by both ports"), ("[::1]:80", "followed by both ports"),
    ("target=80,mode=x", "neither ingress"),
    ("target=80,port=1", "the key 'port'"), ("target=80,udp", "not KEY=VALUE"),
])
func `a bad port is refused with the reason`(text: String, why: String) {
    let failure = #expect(throws: Failure.self) { try PortSyntax.read(text) }
    #expect(
        failure?.message == "invalid port \"\(text)\"" && failure?.why.contains(why) == true, "\(failure?.why ?? "")")
}

@Test func `a service's ports come in both syntaxes, and each once`() {
    let read = ReadStack(
        service: """
            ports: [22:22, 9000, "22:22", {target: 53, published: 53, protocol: udp, mode: host}, \
            {target: 80, published: "81", host_ip: "::1", name: web}]
            """)
    #expect(shown(read.task.ports) == "22/tcp>22, 0/tcp>9000, 53/udp>53 host, [::1]:81/tcp>80" && read.said.isEmpty)
    #expect(
        ReadStack(service: "ports: ['70000:80']").says("f:1: services.web.ports[0]: the port 70000 is out of range"))
    #expect(ReadStack(service: "ports: [1-4096, 5000]").says("has more than 4096 ports"))
}

@Test func `a later file's port replaces the one with its number`() {
    let read = ReadStack(
        "services: {web: {image: app, ports: ['80:80', '53:53/udp', 9000]}}",
        "services: {web: {ports: [{published: 80, target: 81, mode: host}, '53:53', 9000]}}")
    #expect(shown(read.task.ports) == "53/udp>53, 0/tcp>9000, 80/tcp>81 host, 53/tcp>53")
}
