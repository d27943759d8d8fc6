import Foundation
import Testing

@Suite(.serialized, .enabled(if: isRoot, "daemons need root"))
struct BuiltinCheckTests {
    @Test func `the built-in check refuses garbage and a wrong key, and takes a renewed certificate`() throws {
        let cluster = try TestCluster("builtin")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        try cluster.shell(
            """
            for name in one two; do openssl genpkey -algorithm ED25519 -out $name.key; done
            certify() { openssl req -x509 -key $1.key -subj /CN=$1 -addext subjectAltName=DNS:a -days $2 -out $3; }
            certify one 100 one.crt; certify one 200 renewed.crt; certify two 100 two.crt
            echo garbage >garbage; head -c 300 two.crt >cut.crt
            """)
        func path(_ name: String) -> String { cluster.base.appending(path: name).path }
        for (name, file) in [("crt", "one.crt"), ("key", "one.key"), ("password", "garbage")] {
            try cluster.must("m1", "secret", "create", name, path(file))
        }
        try cluster.must(
            "m1", "service", "create", "-d", "--name", "web", "--stop-grace-period", "0s", "--secret",
            "source=crt,verify=builtin:certificate", "--secret", "key", "--secret", "password", "--process", "--",
            "/bin/sleep", "1000000")
        try cluster.waitRunning("m1", "web", 1)
        func update(_ name: String, _ file: String, _ flags: String...) throws -> Finished {
            try cluster.conclave(
                "m1", arguments: ["secret", "update", "--wait", "--monitor", "0s"] + flags + [name, path(file)],
                input: nil)
        }
        for (name, file, cause) in [
            ("crt", "garbage", "crt holds no certificate"), ("crt", "cut.crt", "is cut short"),
            ("key", "two.key", "the certificate in crt does not match the private key in key"),
        ] {
            let refused = try update(name, file)
            #expect(refused.code == 11 && refused.errors.contains(cause), "\(refused.all)")
        }
        for (name, file) in [("password", "cut.crt"), ("crt", "renewed.crt")] {
            let taken = try update(name, file)
            #expect(taken.code == 0, "\(taken.all)")
        }
        let shown = try cluster.conclave("m1", "exec", "web.1", "cat", "/run/secrets/crt").output
        #expect(try shown == String(contentsOfFile: path("renewed.crt"), encoding: .utf8))

        // A task that starts with a version on trial checks it too.
        #expect(try update("key", "two.key", "--failure-action", "pause").code == 10)
        try cluster.must("m1", "service", "update", "--force", "--update-monitor", "0s", "web")
        let resumed = try cluster.conclave("m1", "secret", "rollout", "resume", "--wait", "key")
        #expect(resumed.code == 10 && resumed.errors.contains("after the start: the certificate"), "\(resumed.all)")
    }
}
