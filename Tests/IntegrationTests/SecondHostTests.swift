import Foundation
import TestTraits
import Testing

/// `swarm init` and `swarm join` when an address is wrong, or a host has several.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "hosts need root"))
struct SecondHostTests {
    private func joinLine(_ hosts: WholeHosts, _ role: String = "worker") throws -> String {
        let printed = try hosts.must(1, "conclave swarm join-token \(role)").split(separator: "\n")
        return String(try #require(printed.first { $0.contains("swarm join --token") }))
    }

    @Test func `a cluster on loopback warns, refuses another host, and admits it after a restart with an address`()
        throws
    {
        let hosts = try WholeHosts(2)
        defer { hosts.tearDown() }
        try hosts.startDaemon(1, "--advertise 127.0.0.1:7377")
        try hosts.startDaemon(2)
        #expect(try hosts.must(1, "conclave swarm init").contains("warning: 127.0.0.1:7377 is a loopback address"))
        try hosts.must(1, "echo kept | conclave secret create early")

        let line = try joinLine(hosts)
        let pasted = try hosts.run(2, line)
        #expect(pasted.code == 4 && pasted.output.contains("127.0.0.1:7377 is this host"), "\(pasted.all)")
        let mended = try hosts.run(2, line.replacing("127.0.0.1", with: "10.0.0.11"))
        #expect(mended.code == 6, "\(mended.all)")
        #expect(mended.output.contains("advertises 127.0.0.1:7377, which other hosts can't reach"))
        #expect(mended.output.contains("restart conclaved with --advertise 10.0.0.11"))
        #expect(try hosts.must(1, "conclave node ls --format '{{.Hostname}}'") == "host1\n")

        try hosts.startDaemon(1, "--advertise 10.0.0.11")
        #expect(
            try eventually { try hosts.run(1, "conclave node ls --format '{{.Address}}'").output == "10.0.0.11:7377\n" }
        )
        let wrong = try hosts.run(2, "\(try joinLine(hosts, "manager")) --advertise-addr 127.0.0.1")
        #expect(wrong.code == 2 && wrong.output.contains("--advertise-addr 10.0.0.12"), "\(wrong.all)")
        try hosts.must(2, try joinLine(hosts, "manager"))
        #expect(try hosts.must(2, "conclave status --local").contains(/Leader: +(host1|member 1)/))
        #expect(try hosts.must(2, "conclave secret ls --format '{{.Name}}'") == "early\n")
        let addresses = "conclave node inspect -f '{{.Status.Addr}}' host1 host2"
        #expect(try eventually { try hosts.must(1, addresses) == "10.0.0.11\n10.0.0.12\n" })
    }

    @Test func `a joiner that can't reach the advertised address says so, logs it, and connects when it can`() throws {
        let hosts = try WholeHosts(2)
        defer { hosts.tearDown() }
        for host in 1...2 { try hosts.startDaemon(host) }
        let founded = try hosts.must(1, "conclave swarm init --advertise-addr 10.0.0.99")
        #expect(founded.contains("warning: this daemon does not listen on 10.0.0.99:7377"))
        let joined = try hosts.run(2, try joinLine(hosts).replacing("10.0.0.99", with: "10.0.0.11"))
        #expect(joined.code == 6 && joined.output.contains("why: 10.0.0.99:7377 can't be reached: "), "\(joined.all)")
        #expect(try hosts.must(2, "conclave status").contains("10.0.0.99:7377 can't be reached"))
        #expect(try hosts.log(2).contains(/has had no leader for \d+ s.*10\.0\.0\.99:7377 can't be reached/))

        try hosts.must(1, "ip address add 10.0.0.99/24 dev eth0")
        #expect(try eventually(within: 60) { try hosts.log(2).contains("has a leader again") })
    }

    @Test func `a join that fails names the address and the reason`() throws {
        let hosts = try WholeHosts(2)
        defer { hosts.tearDown() }
        for host in 1...2 { try hosts.startDaemon(host, "--listen [::]:7377") }
        try hosts.must(1, "conclave swarm init")
        let line = try joinLine(hosts)
        #expect(
            try hosts.run(2, line.replacing("10.0.0.11", with: "nonesuch")).output.contains("why: the name nonesuch"))
        try hosts.must(
            1, "nft 'add table inet t; add chain inet t c { type filter hook input priority 0; policy drop; }'")
        #expect(try hosts.run(2, "\(line) --timeout 200ms").output.contains("why: 10.0.0.11:7377 did not answer"))
        try hosts.must(1, "nft flush ruleset")
        // The abandoned dial gets through now, and must not enrol the node: its row would block the next join.
        #expect(try eventually { try hosts.must(2, "ss -Htn state syn-sent state established").isEmpty })
        try hosts.must(2, line)
        // The daemon listens on IPv6, where the kernel shows an IPv4 peer as ::ffff:10.0.0.12.
        #expect(
            try eventually { try hosts.must(1, "conclave node inspect -f '{{.Status.Addr}}' host2") == "10.0.0.12\n" })
    }

    @Test func `the routes or an interface name choose among several addresses`() throws {
        let hosts = try WholeHosts(2)
        defer { hosts.tearDown() }
        for host in 1...2 {
            try hosts.must(
                host,
                "ip link add lan type veth peer name far && ip address add 10.1.1.\(host)/24 dev lan && ip link set lan up"
            )
            try hosts.startDaemon(host)
        }
        let refused = try hosts.run(1, "conclave swarm init")
        #expect(refused.code == 2 && refused.output.contains("has several (10.0.0.11, 10.1.1.1)"), "\(refused.all)")
        #expect(try hosts.must(1, "conclave swarm init --advertise-addr lan").contains(" 10.1.1.1:7377\n"))
        try hosts.must(1, "conclave swarm leave --force && ip route add default via 10.0.0.1")
        #expect(try hosts.must(1, "conclave swarm init").contains("advertises 10.0.0.11, which its routes use"))
        // The second host has no default route: the route to the manager decides.
        try hosts.must(2, try joinLine(hosts, "manager"))
        #expect(try hosts.must(1, "conclave node inspect -f '{{.ManagerStatus.Addr}}' host2") == "10.0.0.12:7377\n")
    }
}
