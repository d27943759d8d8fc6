import HostChecks
import Testing
import Text

struct ChecksTests {
    private static let sound = """
        kernel=6.1.0-18-amd64
        memory=ramfs
        bubblewrap=works
        synchronised=yes
        listening=0
        free=50000000000
        sync=1200000
        swap=0
        nftables=works
        links=wireguard vxlan

        """

    private func problems(_ facts: String, _ change: (inout Checks) -> Void = { _ in }) -> [String] {
        var checks = Checks(HostFacts(Self.sound + facts))
        change(&checks)
        return checks.all.filter { $0.verdict != .ok }.map { "\($0.name) \($0.verdict)" }
    }

    @Test(arguments: [
        ("", ""), ("kernel=5.10.0", "kernel failed"), ("kernel=5.12", ""), ("memory=", "noswap failed"),
        ("bubblewrap=", "bubblewrap warning"),
        ("bubblewrap=no permission", "bubblewrap warning"), ("synchronised=no", "clock warning"),
        ("listening=1", "ports failed"), ("engines=docker", ""), ("engine-failure=no runc", "engines warning"),
        ("engines=podman\npodman-names=missing", "engines warning"), ("engines=docker\npodman-names=missing", ""),
        ("sync=", "sync failed"), ("sync=80000000", "sync warning"), ("free=1000", "space failed"),
        ("free=1000000000", "space warning"),
        ("free=-9223372036854775808", "space failed"), ("swap=1024", "swap warning"), ("swap=9223372036854775807", ""),
        ("missing=nft wg", "networking warning"), ("missing=tzdata", "networking warning"),
        ("nftables=Protocol not supported", "networking warning"), ("links=wireguard", "vxlan warning"),
        ("links=vxlan", "wireguard warning"), ("links=vxlan\ntun=yes", "wireguard warning"),
        ("links=vxlan\nwireguard-go=yes", "wireguard warning"), ("links=vxlan\ntun=yes\nwireguard-go=yes", ""),
        ("version nft=nftables v0.9.8 (E.D.S.)", "tools warning"),
        ("version nft=nftables v1.0.6 (Lester Gooch #5)", ""),
        ("version ip=ip utility, iproute2-ss200127", "tools warning"),
        ("version ip=ip utility, iproute2-6.1.0, libbpf 1.1.2", ""),
        ("version conntrack=conntrack v1.4.5 (conntrack-tools)", "tools warning"),
        ("version wg=wireguard-tools v1.0.20210914", ""),
        ("udp-holders=1", "udp warning"), ("udp-holders=2\ntunnel=yes", ""),
    ])
    func `each fact is checked by itself`(fact: String, problem: String) { #expect(problems(fact).joined() == problem) }

    @Test func `the circumstances change the verdict`() {
        #expect(problems("listening=1") { $0.hasDaemon = true } == [])
        #expect(problems("bubblewrap=") { $0.awaitsPackage = true } == [])
        #expect(problems("sync=80000000\nfree=1000000000") { $0.isManager = false } == [])
        #expect(problems("") { $0.clockOffset = -3_000_000_000 } == ["clock warning"])
        #expect(problems("") { $0.clockOffset = 60_000_000_000 } == ["clock failed"])
        #expect(problems("") { $0.dials = [("a:1", "open"), ("b:1", "")] } == ["ports failed"])
        #expect(problems("missing=nft wg\nnftables=\nlinks=vxlan\ntun=yes") { $0.awaitsPackage = true } == [])
        #expect(problems("links=vxlan") { $0.awaitsPackage = true } == ["wireguard warning"])
    }

    @Test(arguments: [
        ("open", "open", ""), ("lost", "closed", "don't get through from m2 (lost), so"),
        ("silent", "silent", "from m2"),
    ])
    func `a datagram that does not arrive is a warning that names its way`(
        outcome: String, result: String, advice: String
    ) throws {
        var checks = Checks(HostFacts(Self.sound))
        checks.datagrams = [("from m1", "open"), ("from m2", outcome)]
        let check = try #require(checks.all.first { $0.name == "udp" })
        #expect(check.result == result && check.verdict == (advice.isEmpty ? .ok : .warning))
        #expect((advice.isEmpty || check.advice.contains(advice)) && !check.advice.contains("m1"))
    }

    @Test func `a quoted word survives a shell`() { #expect("a'b $c".shellQuoted == #"'a'\''b $c'"#) }
}
