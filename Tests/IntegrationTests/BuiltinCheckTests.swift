import Foundation
import TestTraits
import Testing

@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"))
struct BuiltinCheckTests {
    @Test func `bad certificates are kept from running tasks, and good ones get in`() throws {
        let cluster = try TestCluster("builtin")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        try cluster.shell(
            """
            for name in one two; do openssl genpkey -algorithm ED25519 -out $name.key; done
            certify() { openssl req -x509 -key $1.key -subj /CN=$1 -addext subjectAltName=DNS:a -days $2 -out $3; }
            certify one 100 one.crt; certify one 200 renewed.crt; certify two 100 two.crt
            openssl x509 -in one.crt -signkey one.key -days 0 -out ended.crt
            echo garbage >garbage; head -c 300 two.crt >cut.crt
            """)
        let site = Site(cluster: cluster)
        try checkEndedCertificates(site)
        try checkOneFile(site)
        try checkWholeService(site)
        try site.expect("secret create untold ./one.crt")
        try site.start("deaf", "--secret untold")
        try site.update("untold ./renewed.crt", "no on-change action notifies service deaf of the new untold")
    }

    private struct Site {
        let cluster: TestCluster

        /// Runs a command line, in which `./` stands for the folder of the files.
        func ask(_ line: String) throws -> Finished {
            let words = line.split(separator: " ").map { String($0).replacing("./", with: cluster.base.path + "/") }
            return try cluster.conclave("m1", arguments: words, input: nil)
        }

        func expect(_ line: String, code: Int32 = 0, _ text: String = "") throws {
            let finished = try ask(line)
            #expect(
                finished.code == code && (text.isEmpty || finished.errors.contains(text)), "\(line): \(finished.all)")
        }

        func update(_ rest: String, code: Int32 = 0, _ text: String = "") throws {
            try expect("secret update --wait --monitor 0s \(rest)", code: code, text)
        }

        func start(_ service: String, _ flags: String) throws {
            try expect("service create -d --name \(service) --stop-grace-period 0s \(flags) --process -- sleep 1000000")
            try cluster.waitRunning("m1", service, 1)
        }

        func write(_ name: String, _ text: String) throws {
            try Data(text.utf8).write(to: cluster.base.appending(path: name))
        }

        func shows(_ file: String, in service: String, at path: String) throws -> Bool {
            try ask("exec \(service).1 cat \(path)").output
                == String(contentsOf: cluster.base.appending(path: file), encoding: .utf8)
        }
    }

    private func checkEndedCertificates(_ site: Site) throws {
        try site.expect("secret create unused ./one.crt")
        try site.update("unused ./ended.crt")

        func writeStack(secret: String, config: String) throws {
            try site.write(
                "shop.yml",
                """
                services:
                  web: {x-conclave-process: true, command: sleep 1000000, secrets: [crt], configs: [ca]}
                secrets:
                  crt: {file: \(secret)}
                configs:
                  ca: {file: \(config)}
                """)
        }
        let (deploy, refusal) = ("stack deploy -c ./shop.yml shop", "would replace a valid one")
        try writeStack(secret: "one.crt", config: "one.crt")
        try site.expect(deploy)
        try site.cluster.waitRunning("m1", "shop_web", 1)
        try site.write("set.yml", "secrets: {shop_crt: ended.crt}")
        for line in [
            "secret update shop_crt ./ended.crt", "config update shop_ca ./ended.crt", "secret update -f ./set.yml",
            "secret create --or-update shop_crt ./ended.crt", "secret update --expires 2099-01-01 shop_crt ./ended.crt",
        ] {
            try site.expect(line, code: 5, refusal)
        }
        for (secret, config) in [("ended.crt", "one.crt"), ("one.crt", "ended.crt")] {
            try writeStack(secret: secret, config: config)
            try site.expect(deploy, code: 5, refusal)
        }
        for forced in ["shop_crt ./ended.crt", "-f ./set.yml"] {
            #expect(try site.shows("one.crt", in: "shop_web", at: "/run/secrets/crt"))
            try site.update("--force \(forced)")
            #expect(try site.shows("ended.crt", in: "shop_web", at: "/run/secrets/crt"))
            try site.update("shop_crt ./one.crt")
        }
        try site.expect("secret rollback shop_crt", code: 5, refusal)
        try site.expect("\(deploy) --force")
        try site.cluster.waitUntil("the task has the forced config") {
            try site.shows("ended.crt", in: "shop_web", at: "/run/configs/ca")
        }
    }

    private func checkOneFile(_ site: Site) throws {
        for source in ["crt ./one.crt", "key ./one.key", "password ./garbage"] {
            try site.expect("secret create \(source)")
        }
        try site.start("web", "--secret source=crt,verify=builtin:certificate --secret key --secret password")
        try site.update("crt ./garbage", code: 11, "crt holds no certificate")
        try site.update("crt ./cut.crt", code: 11, "is cut short")
        try site.update("--force crt ./ended.crt", code: 11, "crt has a certificate that expired")
        try site.update("key ./two.key", code: 11, "the certificate in crt does not match the private key in key")
        try site.update("password ./cut.crt")
        try site.update("crt ./renewed.crt")
        #expect(try site.shows("renewed.crt", in: "web", at: "/run/secrets/crt"))
    }

    private func checkWholeService(_ site: Site) throws {
        for source in ["tls.crt ./one.crt", "tls.key ./one.key", "--generate password word"] {
            try site.expect("secret create \(source)")
        }
        try site.start("all", "--verify builtin:certificate --secret tls.crt --secret tls.key --secret word")
        try site.update("word ./garbage")
        try site.update("tls.crt ./garbage", code: 11, "tls.crt holds no certificate")
        try site.write("set.yml", "secrets: {tls.crt: two.crt, tls.key: one.key}")
        try site.update("-f ./set.yml", code: 11, "does not match")
        try site.write("set.yml", "secrets: {tls.crt: two.crt, tls.key: two.key, word: {generate: password}}")
        try site.update("-f ./set.yml")
        #expect(try site.shows("two.crt", in: "all", at: "/run/secrets/tls.crt"))

        // A task that starts with a version on trial checks it too.
        try site.update("--failure-action pause tls.key ./garbage", code: 10)
        try site.expect("service update --force --update-monitor 0s all")
        try site.expect("secret rollout resume --wait tls.key", code: 10, "after the start: tls.key holds no")
    }
}
