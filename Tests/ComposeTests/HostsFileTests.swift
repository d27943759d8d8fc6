import Compose
import Testing

struct HostsFileTests {
    private func read(_ text: String) throws(ComposeError) -> HostsFile {
        try HostsFile(StackReader.File(name: "f", text: Array(text.utf8)), folder: "/d")
    }

    @Test func `managers come first, and paths start from the file's folder`() throws {
        let file = try read(
            """
            package: [conclave_1-2_amd64.deb, /p/conclave_1-2_arm64.deb]
            ssh-config: ssh
            workers: {w1: {address: 10.0.0.2, ssh: "admin@far"}}
            managers: {m1: 10.0.0.1}
            """)
        #expect(
            file.hosts.map { "\($0.name) \($0.destination) \($0.isManager)" } == [
                "m1 10.0.0.1 true", "w1 admin@far false",
            ])
        #expect(
            file.packages.map(\.path) == ["/d/conclave_1-2_amd64.deb", "/p/conclave_1-2_arm64.deb"]
                && file.sshConfig == "/d/ssh")
    }

    @Test(arguments: [
        ("managers: {m1: a, M1: b}", "f:2:19: host M1 has the same name or address as m1"),
        ("managers: {m1: 'a; reboot'}", "f:2:12: host m1 must have an IPv4 address or a host name, without a port"),
        ("managers: {'m $(x)': a}", "f:2:12: host m $(x) must have a name of letters, digits, -, _ and ."),
        (
            "managers: {m1: {address: a, ssh: -oProxyCommand=x}}",
            "f:2:12: host m1 must have an ssh destination such as admin@host"
        ),
        ("managers: [a]", "f:2:11: managers must be a mapping from names to addresses"),
        ("manager: {m1: a}", "f:2:1: the file has an unknown key 'manager'; did you mean managers?"),
        ("workers: {w: a}", "f:1:1: the file must name at least one manager"),
    ])
    func `a mistake is named with its location`(text: String, message: String) {
        #expect(
            #expect(throws: ComposeError.self) { try read("package: conclave_1_amd64.deb\n" + text) }?.description
                == message)
    }
}
