import Model
import Platform
import Testing

@testable import Node

@Suite struct AdvertisingTests {
    private func host(_ addresses: String..., listen: String = "0.0.0.0", routed: String? = nil) -> Advertising {
        let own = addresses.enumerated().map { HostAddress(interface: "eth\($0)", address: $1) }
        return Advertising(listenHost: listen, listenPort: 7377, own: own, routed: routed)
    }

    @Test func `the default is the listening address, the only address or the routed address`() throws {
        #expect(
            try host("10.0.0.1", "10.0.0.2", listen: "10.0.0.2").chooseAddress("") == .init(address: "10.0.0.2:7377"))
        #expect(try host("fd00::1", "10.0.0.1").chooseAddress("") == .init(address: "10.0.0.1:7377"))
        #expect(try host("fd00::1", listen: "::").chooseAddress("") == .init(address: "[fd00::1]:7377"))
        let routed = try host("10.0.0.1", "10.0.0.2", routed: "10.0.0.2").chooseAddress("")
        #expect(routed.address == "10.0.0.2:7377" && routed.warning.contains("several addresses"))
        // A route through a bridge of the container engine names none of the host's own addresses.
        for unsure in [host(), host("10.0.0.1", "10.0.0.2"), host("10.0.0.1", "10.0.0.2", routed: "172.17.0.1")] {
            #expect(throws: Failure.self) { try unsure.chooseAddress("") }
        }
    }

    @Test(arguments: ["0.0.0.0", "0.0.0.0:7377", "::", "[::]:1", ":7377", "10.0.0.1:0", "/run/x", "a:b"])
    func `an address that can't be dialled is refused`(requested: String) {
        #expect(throws: Failure.self) { try host("10.0.0.1").chooseAddress(requested) }
    }

    @Test func `a requested address is used, with a warning if the daemon does not listen on it`() throws {
        let two = host("10.0.0.1", "10.0.0.2")
        #expect(try two.chooseAddress("eth1:7377") == .init(address: "10.0.0.2:7377"))
        #expect(try two.chooseAddress("db.example.org") == .init(address: "db.example.org:7377"))
        #expect(try two.chooseAddress("eth9").warning.contains("eth9 is not a network interface"))
        #expect(try two.chooseAddress("fd00::1").warning.contains("--listen [::]:7377"))
        for (advertising, requested) in [
            (two, "10.0.0.3"), (two, "10.0.0.1:1"), (host("10.0.0.1", listen: "127.0.0.1"), "10.0.0.1"),
            (host("10.0.0.1", listen: "127.0.0.1"), "db.example.org"),
        ] {
            #expect(try advertising.chooseAddress(requested).warning.contains("does not listen on \(requested)"))
        }
    }

    @Test func `loopback addresses are recognised in every spelling`() {
        for host in ["127.0.0.1", "127.0.1.1", "localhost", "::1", "::ffff:127.0.0.1"] {
            #expect(SocketAddress.tcp(host: host, port: 1).isLoopback, "\(host)")
        }
        for host in ["10.0.0.1", "127.example.org", "::"] {
            #expect(!SocketAddress.tcp(host: host, port: 1).isLoopback)
        }
    }
}
