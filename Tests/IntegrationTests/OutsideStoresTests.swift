import Foundation
import TestSupport
import TestTraits
import Testing

/// A daemon and the shipped drivers against `Tests/Drivers/mock_store.py`.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"))
struct OutsideStoresTests {
    private struct Setup {
        let cluster: TestCluster
        let mock: Running
        var address: String { "http://\(cluster.address("store"))" }

        init(_ name: String) throws {
            cluster = try TestCluster(name)
            let script = Repository.root.appending(path: "Tests/Drivers/mock_store.py").path
            mock = try Running("/usr/bin/python3", [script] + cluster.address("store").components(separatedBy: ":"))
        }

        func start() throws {
            try cluster.form(managers: ["m1"])
            try cluster.must("m1", "secret", "create", "token", input: "store-token")
            try #require(try eventually { try count("refused") == 0 })
        }

        func tearDown() {
            kill(mock.pid, SIGKILL)
            cluster.tearDown()
        }

        func put(_ text: String, at path: String) throws {
            try cluster.shell("curl -sf --noproxy '*' -XPUT --data-raw '\(text)' \(address)/\(path)")
        }

        func count(_ what: String) throws -> Int? {
            Int(try run("/usr/bin/curl", ["-s", "--noproxy", "*", "\(address)/count/\(what)"]).output)
        }

        func deploy(using used: [String], _ secrets: [String]) throws -> Finished {
            let file = """
                services:
                  app:
                    x-conclave-process: true
                    command: [sleep, "1000"]
                    stop_grace_period: 0s
                    secrets: [\(used.joined(separator: ", "))]
                secrets:
                  token: {external: true}
                  \(secrets.joined(separator: "\n  "))
                """
            return try cluster.ask("stack deploy -c - shop", input: file)
        }

        /// The manual's recipe for Infisical.
        func deployLogins(_ count: Int) throws -> Finished {
            let names = (1...count).map { "s\($0)" }
            let options = """
                address: "\(address)", plain-http: true, login-path: /api/v1/auth/universal-auth/login, \
                login-body: '{"clientSecret": "*"}', login-json-path: accessToken, json-path: secret.secretValue
                """
            return try deploy(
                using: names,
                names.map {
                    "\($0): {driver: http, x-seeds: [token], driver_opts: {\(options), path: '/api/v4/secrets/API_KEY?\($0)'}}"
                })
        }

        func awsSecret(_ name: String, field: String) -> String {
            """
            \(name): {driver: aws, x-seeds: {secret-access-key: token}, driver_opts: {address: "\(address)", \
            plain-http: true, region: eu-west-1, access-key-id: KEYID, name: shop, field: \(field)}}
            """
        }
    }

    @Test func `a deploy sends one wrong login, and waits for a rate limit`() throws {
        let setup = try Setup("logins")
        defer { setup.tearDown() }
        try setup.start()
        try setup.put("another", at: "token")
        for attempt in 1...2 {
            let refused = try setup.deployLogins(8)
            #expect(
                refused.code == 1 && refused.errors.contains("check login-body and the seed token"), "\(refused.all)")
            #expect(try setup.count("refused") == attempt)
        }
        #expect(try setup.cluster.ask("secret ls --format {{.Name}}").lines == ["token"])

        try setup.put("store-token", at: "token")
        try setup.put("3", at: "quota")
        let delayed = try setup.deployLogins(6)
        #expect(delayed.code == 0 && delayed.errors.contains("limits the rate of requests"), "\(delayed.all)")
        #expect(try (1...3).contains(setup.count("limited") ?? 0))
        #expect(try !setup.cluster.ask("problem ls").output.contains("rotation"))

        #expect(try setup.cluster.ask("secret check shop_s1").code == 0)
        try setup.put("another", at: "token")
        let checks = try setup.cluster.ask("secret check shop_s1 shop_s2 shop_s3")
        #expect(checks.code == 1 && checks.errors.contains("shop_s3 has failed"), "\(checks.all)")
        #expect(try setup.count("refused") == 3 && setup.cluster.ask("problem ls").output.contains("seed-refused"))
    }

    @Test func `a set follows its store without a member that has left the file, and a check fetches it`() throws {
        let setup = try Setup("members")
        defer { setup.tearDown() }
        try setup.start()
        let (cluster, head) = (setup.cluster, setup.awsSecret("a", field: "A"))
        func member(_ name: String) -> String { "\(name): {x-from: {secret: a, field: \(name.uppercased())}}" }
        try setup.put(#"{"A": "a1", "B": "b1", "C": "c1"}"#, at: "value")
        #expect(try setup.deploy(using: ["a", "b"], [head, member("b"), member("c")]).code == 0)
        #expect(try cluster.ask("secret check shop_b").code == 0)

        try setup.put(#"{"A": "a2", "B": "b2"}"#, at: "value")
        #expect(try cluster.ask("secret check shop_a").errors.contains("has no field C"))
        #expect(try cluster.ask("secret rotate shop_a").errors.contains("has no field C"))
        #expect(try setup.deploy(using: ["a", "b"], [head, member("b")]).code == 0)
        #expect(try eventually { try cluster.ask("exec shop_app.1 cat /run/secrets/b").output == "b2" })
        #expect(try cluster.ask("secret check shop_a").code == 0)

        // A key is renamed in the store and in the file, while the service still has the old one.
        try setup.put(#"{"A": "a3", "D": "d3"}"#, at: "value")
        let renamed = try setup.deploy(using: ["a", "d"], [head, member("d")])
        #expect(renamed.code == 0 && renamed.errors.contains("conclave secret rm shop_b"), "\(renamed.all)")
        #expect(try eventually { try cluster.ask("exec shop_app.1 cat /run/secrets/d").output == "d3" })
        let rotation = try cluster.ask("secret rotate shop_a")
        #expect(rotation.code == 0, "\(rotation.all)")
        #expect(try !cluster.ask("problem ls").output.contains("shop_a"))

        try cluster.must(
            "m1", "service", "create", "--name", "late", "--secret", "shop_c", "--process", "--", "sleep", "1000")
        #expect(try cluster.ask("exec late.1 cat /run/secrets/shop_c").output == "c1")
        #expect(try cluster.ask("secret rotate shop_a").errors.contains("has no field C"))
        #expect(try cluster.ask("service rm late shop_app").code == 0)
    }

    @Test func `a password that RDS replaces reaches its task within 30 seconds`() throws {
        let setup = try Setup("replaced")
        defer { setup.tearDown() }
        try setup.start()
        try setup.put("rds!db-1", at: "name")
        try setup.put(#"{"password": "first"}"#, at: "value")
        #expect(try setup.deploy(using: ["db"], [setup.awsSecret("db", field: "password")]).code == 0)
        try setup.put(#"{"password": "second"}"#, at: "value")
        #expect(
            try eventually(within: 30) {
                try setup.cluster.ask("exec shop_app.1 cat /run/secrets/db").output == "second"
            })
    }
}
