import Foundation
import TestSupport
import TestTraits
import Testing

/// Certificates of the cluster's authority and by ACME, and the unlock command. `Tools/soak hosts` has the power cuts.
@Suite(.ownProcess, .serialized, .enabled(if: RealEngine.canRun, "Docker is needed"))
struct IssuersTests {
    @Test func `strict clients accept the chains, bad input changes nothing, and a new root waits for its tasks`()
        throws
    {
        try expectHostScenarios("authority")
    }

    @Test(.enabled(if: FetchedProgram.traefik != nil, "Traefik comes by micromamba"))
    func `nginx and Traefik get a certificate, and one order renews it under another leader`() throws {
        let rig = try Rig("acme", ["m1": "docker", "m2": "none", "m3": "none"])
        defer { rig.tearDown() }
        let hosts = Repository.root.path + "/Tests/Hosts"
        try rig.control("image", ["nginx", Repository.root.path + "/Tools/Demos/Web/nginx", "/usr/sbin/nginx"])
        try rig.must(
            on: "outside",
            "mkdir -p traefik/bin && cp \(try #require(FetchedProgram.traefik)) traefik/bin && cp -r traefik \(rig.cluster.base.path)"
        )
        // The last program brings the loader that Traefik needs.
        try rig.control("image", ["traefik", rig.cluster.base.path + "/traefik", "/usr/bin/true"])
        try rig.must(
            on: "outside",
            "setsid python3 -B \(hosts)/pebble.py \(rig.cluster.base.path) 45 >pebble.log 2>&1 </dev/null &")
        try rig.waitFor(1, "cp \(rig.cluster.base.path)/use-test-authority /srv")
        try Tour.acme.followPages(on: rig)

        func examine(at port: Int, _ options: String) throws -> String {
            try rig.run(
                on: "outside",
                "openssl s_client -connect 10.0.0.11:\(port) -servername www.example.com </dev/null 2>&1 | openssl x509 -noout \(options)"
            ).output
        }
        func serial(at port: Int) throws -> String { try examine(at: port, "-serial -issuer") }
        let leader = try #require(try rig.cluster.leader("m1"))
        // An order that the restart interrupts is rightly repeated. None begins before the last 15 seconds.
        #expect(try eventually(within: 60) { try examine(at: 443, "-checkend 25").contains("will not expire") })
        let first = try serial(at: 443)
        #expect(first.contains("Pebble"))
        try rig.control("daemon", [leader])
        #expect(try eventually(within: 60) { try serial(at: 443).contains("Pebble") && serial(at: 443) != first })
        #expect(try eventually(within: 20) { try serial(at: 8443) == serial(at: 443) })
        #expect(
            try eventually(within: 20) {
                try rig.must(on: "m1", "conclave secret inspect -f '{{.CurrentVersion}}' www_site.crt")
                    == rig.must(on: "outside", "grep -c 'Added order' pebble.log")
            })
        #expect(try rig.must(on: "outside", "grep -o 'now [0-9]* accounts' pebble.log") == "now 1 accounts")

        let order =
            "conclave secret create --driver acme --driver-opt email=a@example.com --driver-opt accept-terms=true "
            + "--seed account=acme-account --with certificate=other.crt $(cat \(rig.cluster.base.path)/options)"
        for (options, reason) in [
            ("--driver-opt provider=cloudflare --driver-opt names=a.example.com", "has no provider cloudflare"),
            ("--driver-opt provider=httpreq --driver-opt names=https://a.example.com", "is not a public host name"),
        ] {
            #expect(try rig.run(on: "m1", "\(order) \(options) other.key").output.contains(reason))
        }
        try rig.must(on: "m1", "printf wrong | conclave secret update dns-token -")
        // A renewal comes every half minute, and one that is under way still has the right token.
        let failure = "conclave status | grep 'the rotation of www_site.key has failed'"
        try rig.waitFor(1, "! conclave secret rotate --force www_site.key && \(failure)")
        #expect(
            try rig.run(on: "m1", "conclave secret rotate www_site.key").output.contains("is not rotated again before"))
        // A first order that the authority has counted keeps its pause too.
        let provider = "--driver-opt provider=httpreq --driver-opt HTTPREQ_ENDPOINT=http://127.0.0.1:1"
        let refused = try rig.run(on: "m1", "\(order) \(provider) --driver-opt names=a.example.com other.key").output
        #expect(refused.contains("secret other.key has no value yet") && refused.contains("The leader tries again on"))
        #expect(
            try rig.run(on: "m1", "conclave secret rotate other.key").output.contains("is not rotated again before"))
    }

    @Test func `the page on the unlock command works, with Tang and a software TPM`() throws {
        let hosts = try WholeHosts(2)
        defer { hosts.tearDown() }
        try hosts.must(
            2,
            "mkdir keys && /usr/libexec/tangd-keygen keys && setsid socat TCP-LISTEN:7500,fork EXEC:'/usr/libexec/tangd keys' &>tang.log </dev/null &"
        )
        try hosts.must(
            1,
            #"""
            set -e; mkdir -p tpm /etc/conclave; touch /etc/conclave/conclaved.conf
            start() { swtpm socket --tpm2 --tpmstate dir=$PWD/tpm --server type=tcp,port=2321 --ctrl type=tcp,port=2322 --flags startup-clear --pid file=$PWD/tpm.pid --daemon; }
            # Like many real ones, this TPM has no bank for SHA-1.
            start; tpm2_pcrallocate -Q -T swtpm:port=2321 sha1:none+sha256:all
            kill $(cat tpm.pid); while [ -e tpm.pid ]; do sleep 0.1; done; start
            printf '#!/bin/sh\nexport TPM2TOOLS_TCTI=swtpm:port=2321; tpm2_flushcontext -t; exec /usr/bin/clevis "$@"' >/usr/local/bin/clevis
            printf '#!/bin/sh\nkill -HUP $(pidof -s conclaved)' >/usr/local/bin/systemctl
            chmod +x /usr/local/bin/clevis /usr/local/bin/systemctl
            """#)
        try hosts.startDaemon(1)
        try hosts.must(1, "conclave swarm init --advertise-addr 10.0.0.11")
        try Tour.unlocking.followPages(on: hosts)
    }
}
