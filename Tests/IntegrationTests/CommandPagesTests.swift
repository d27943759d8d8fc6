import Foundation
import TestSupport
import TestTraits
import Testing

@Suite(
    .ownProcess, .enabled(if: isRoot, "hosts need root"),
    .enabled(if: FetchedProgram.sops != nil, "SOPS comes by micromamba"))
struct CommandPagesTests {
    @Test func `the page on SOPS, age and certbot works with those programs`() throws {
        let hosts = try WholeHosts(1)
        defer { hosts.tearDown() }
        try hosts.installProgram(try #require(FetchedProgram.sops), on: 1)
        try hosts.must(1, "sh -e", input: Self.authority)
        try hosts.must(1, "conclaved >conclaved.log 2>&1 &")
        try hosts.waitFor(1, "conclave swarm init")
        try hosts.waitFor(1, "curl -fk https://127.0.0.1:14000/dir")
        try Tour.commands.followPages(on: hosts)
    }

    /// Starts Pebble, which checks the challenge as a real authority would, and points certbot at it.
    private static let authority = """
        echo 127.0.0.1 shop.example >/tmp/hosts && mount --bind /tmp/hosts /etc/hosts
        mkdir -p /etc/letsencrypt && mount -t tmpfs host /etc/letsencrypt
        printf '%s\\n' server=https://127.0.0.1:14000/dir no-verify-ssl agree-tos register-unsafely-without-email \
            non-interactive no-random-sleep-on-renew logs-dir=/tmp/certbot >/etc/letsencrypt/cli.ini
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=pebble -keyout ca.key -out ca.crt
        echo '{"pebble": {"listenAddress": "127.0.0.1:14000", "httpPort": 80,
            "certificate": "ca.crt", "privateKey": "ca.key"}}' >pebble.json
        PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 pebble -config pebble.json >pebble.log 2>&1 &
        """
}
