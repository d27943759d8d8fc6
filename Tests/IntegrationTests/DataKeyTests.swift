import Foundation
import TestSupport
import TestTraits
import Testing

/// Keys and their marks on real daemons. A data key is judged by whether openssl in a task can still read what it has
/// encrypted.
@Suite(.ownProcess, .enabled(if: isRoot, "sandboxes and mounts need root"))
struct DataKeyTests {
    private struct Site {
        static let task = "x-conclave-process: true, command: sleep 1000000, deploy: {update_config: {monitor: 1ms}}"
        let cluster: TestCluster

        init(_ name: String, workers: [String] = []) throws {
            cluster = try TestCluster(name, below: "/var/tmp")
            try cluster.form(managers: ["m1"], workers: workers)
        }

        /// Runs a script in the site's folder, where `conclave` reaches the manager, and returns all that it prints.
        @discardableResult
        func shell(_ line: String, exits code: Int32 = 0) throws -> String {
            let script = """
                cd \(cluster.base.path); export PATH=\(productsFolder.path):$PATH CONCLAVE_HOST=unix://\(cluster.socket("m1"))
                \(line)
                """
            let finished = try run("/bin/sh", ["-ec", script], environment: hardenedVariables)
            try #require(finished.code == code, "\(line): \(finished.all)")
            return finished.output + finished.errors
        }

        func write(_ text: String, to name: String) throws {
            try Data(text.utf8).write(to: cluster.base.appending(path: name))
        }

        /// The current version and the number of kept ones.
        func versions(_ name: String) throws -> String {
            try shell("conclave secret inspect -f '{{.CurrentVersion}} of {{len .Versions}}' \(name)")
                .trimmingCharacters(in: .newlines)
        }
    }

    @Test func `data stays readable after offboarding, a compromised node, stack rm and a new deploy`() throws {
        let site = try Site("datakeys", workers: ["w1"])
        defer { site.cluster.tearDown() }
        // Release 0.10.0 stored a secret as today's does before the mark is set, so two of these stay unmarked.
        let keys = ["ENCRYPTION_KEY", "APP_KEY", "SECRET_KEY"]
        let variables = (keys + ["API_TOKEN"]).map { "\($0): hunter-\($0.count)-abcdef" }.joined(separator: ", ")
        try site.write("services: {app: {\(Site.task), environment: {\(variables)}}}", to: "compose.yml")
        let secured = try site.shell("conclave stack secure --yes shop")
        #expect(secured.contains("conclave secret update --key data shop_app_key"))
        #expect(secured.contains("--key data shop_secret_key") && !secured.contains("--key data shop_api_token"))
        // On a terminal, the answers are for the three keys in some order.
        let asked = try site.shell("printf 'y\\nn\\nn\\n' | script -qec 'conclave stack secure shop' /dev/null")
        #expect(asked.components(separatedBy: "Marked as a data key").count == 2, "\(asked)")

        let deploy = "conclave stack deploy --wait -c compose.secure.yml shop"
        try site.shell("conclave node update --availability drain m1; \(deploy)")
        try site.shell("conclave node update --availability active m1")
        func openssl(_ options: String, _ key: String) -> String {
            "conclave exec -i shop_app.1 openssl enc -aes-256-cbc -pbkdf2 -a \(options) -pass env:\(key)"
        }
        for key in keys { try site.shell("echo orders | \(openssl("-e", key)) >\(key).enc") }
        func expectReadable() throws {
            try site.cluster.waitRunning("m1", "shop_app", 1)
            for key in keys { #expect(try site.shell("\(openssl("-d", key)) <\(key).enc") == "orders\n") }
        }
        func replace(by command: String) throws {
            let said = try site.shell("conclave \(command) --generate password --monitor 1ms", exits: 10)
            #expect(said.components(separatedBy: "is a data key: replace it yourself").count == 2, "\(said)")
            #expect(said.components(separatedBy: "may be a data key").count == 3, "\(said)")
            #expect(said.contains("rollout resume --wait shop_api_token\n"), "\(said)")
            #expect(said.contains("names are only a hint") == command.hasPrefix("user"), "\(said)")
            try site.shell("conclave secret rollout resume --wait shop_api_token")
            try expectReadable()
        }

        try site.shell("conclave user add ann --role deploy --stack shop --key; conclave user rm ann")
        try replace(by: "user offboard --accept-changes ann")
        #expect(try site.shell("conclave problem ls").contains("access-remains"))
        try replace(by: "node compromised w1")
        let exposed = try site.shell("conclave problem ls | grep value-exposed")
        #expect(exposed.split(separator: "\n").count == keys.count && !exposed.contains("api_token"), "\(exposed)")
        let report = try site.shell("conclave secret report --format '{{.Kind}} {{.Findings}}'")
        let marked = try #require(report.split(separator: "\n").first { $0.hasPrefix("data ") })
        #expect(marked.contains("known-to-compromised-node") && !marked.contains("never-rotated"))
        try site.shell("conclave stack rm shop; \(deploy)")
        try expectReadable()

        #expect(
            try site.shell("conclave secret update --generate password shop_secret_key").contains("encrypts stored"))
        #expect(
            try !site.shell("conclave secret update --generate password shop_api_token").contains("encrypts stored"))
    }

    @Test func `only force changes a data key, removes it or removes its mark`() throws {
        let site = try Site("forcedkeys")
        defer { site.cluster.tearDown() }
        @discardableResult
        func deploy(_ value: String, _ mark: String = "", _ options: String = "", exits code: Int32 = 0) throws
            -> String
        {
            let services = "services: {app: {image: a, secrets: [key], deploy: {replicas: 0}}}"
            try site.write("{\(services), secrets: {key: {content: \(value), \(mark)}}}", to: "shop.yml")
            let said = try site.shell("conclave stack deploy \(options) -c shop.yml shop", exits: code)
            #expect(code == 0 || said.contains("data key"), "\(said)")
            return said
        }
        let conflict: Int32 = 5
        try deploy("zero")
        try deploy("one")
        #expect(try deploy("two", "x-key: data", exits: conflict).contains("was not marked"))
        #expect(try deploy("one", "x-key: data").contains("Marking secret shop_key as a data key"))
        try deploy("one")
        try deploy("two", "", "--force", exits: conflict)
        try deploy("one", "x-key: signing", "--force", exits: conflict)
        #expect(try site.shell("conclave stack rollback shop || true").contains("it is a data key"))
        try site.shell("conclave stack rm shop")
        try site.write("secrets: {shop_key: {generate: password}}", to: "set.yml")
        let refused = [
            "update --generate password shop_key", "update -f set.yml", "rollback shop_key", "rotate shop_key",
            "update --key none shop_key", "update --key signing shop_key", "update --label-rm conclave.key shop_key",
            "rm shop_key",
        ]
        for line in refused { #expect(try site.shell("conclave secret \(line)", exits: conflict).contains("data key")) }
        #expect(try site.shell("! conclave secret update --rotate-every 1h shop_key").contains("have a schedule"))
        #expect(try site.shell("! conclave secret create --generate password -l conclave.key=dat a").contains("dat\""))
        #expect(try site.versions("shop_key") == "2 of 2")
        #expect(try site.shell("conclave secret inspect --pretty shop_key").contains("data key"))

        try site.shell("conclave secret update --keep 1 --force --generate password shop_key")
        #expect(try site.versions("shop_key") == "3 of 3")
        try site.shell("conclave secret rollback --force shop_key@1")
        #expect(try site.versions("shop_key") == "1 of 3")
        try site.shell("for i in 1 2; do conclave secret update --key none --force shop_key; done")
        try site.shell("conclave secret update --key data shop_key; conclave secret rm --force shop_key")
    }

    @Test func `a deploy ends a signing key's schedule, keeps its mark, and can make it a data key`() throws {
        let site = try Site("markedkeys")
        defer { site.cluster.tearDown() }
        func deploy(_ settings: String) throws -> String {
            let services = "services: {app: {image: a, secrets: [key], deploy: {replicas: 0}}}"
            try site.write("{\(services), secrets: {key: {x-generate: hex:8, \(settings)}}}", to: "shop.yml")
            #expect(try !site.shell("conclave stack deploy -c shop.yml shop").contains("Nothing has changed"))
            let kind = try site.shell("conclave secret report --format '{{.Kind}}'").prefix { $0.isLetter }
            let isScheduled = try site.shell("conclave secret ls --format '{{.NextRotation}}'").hasPrefix("20")
            return isScheduled ? "\(kind), scheduled" : "\(kind)"
        }
        for (settings, kind) in [("", "signing"), ("x-key: signing", "signing"), ("x-key: data", "data")] {
            #expect(try deploy("x-key: signing, x-rotate: 30d") == "signing, scheduled")
            #expect(try deploy(settings) == kind)
        }
    }

    @Test func `the authority takes no mark, and is reported as rotated once its root is replaced`() throws {
        let site = try Site("rootmark")
        defer { site.cluster.tearDown() }
        let findings = "conclave secret report --format '{{.Findings}}'"
        #expect(try site.shell("conclave authority create; \(findings)").contains("never-rotated"))
        let refused = try site.shell("! conclave secret update --key data conclave-authority")
        #expect(refused.contains("it holds the certificate authority's key"), "\(refused)")
        #expect(try site.shell("! conclave secret rotate conclave-authority").contains("try: conclave authority"))
        #expect(try !site.shell("conclave authority rotate; \(findings)").contains("never-rotated"))
    }

    @Test func `a leaked signing key outdates the backup, and offboarding makes up no registry login`() throws {
        let site = try Site("leakedroles")
        defer { site.cluster.tearDown() }
        let backUp = "conclave backup create --passphrase-file phrase"
        try site.write("a long enough passphrase", to: "phrase")
        try site.shell(
            """
            conclave secret create --key signing --generate password key
            echo login | conclave secret create --label conclave.registry=registry.example pull -
            \(backUp) first.backup
            conclave secret update --generate password key
            """)
        let problems = "conclave problem ls || true"
        let lacking = try site.shell(problems)
        #expect(lacking.contains("disks has key") && !lacking.contains("would bring back"), "\(lacking)")
        try site.shell("conclave secret update --leaked --generate password key")
        #expect(try site.shell(problems).contains("would bring back"))
        #expect(
            try site.shell("conclave backup rehearse --passphrase-file phrase first.backup").contains("a leaked key"))
        #expect(try !site.shell("\(backUp) second.backup; \(problems)").contains("backup-outdated"))

        try site.shell("conclave user add ada --role admin --key; conclave user rm ada")
        let said = try site.shell("conclave user offboard --generate password ada", exits: 10)
        #expect(said.contains("change it at the registry") && said.contains("resume --wait key\n"), "\(said)")
        #expect(try site.versions("pull") == "1 of 1")
    }

    @Test func `a removed key that had a schedule can be taken from a backup`() throws {
        let site = try Site("takenkeys")
        defer { site.cluster.tearDown() }
        try site.write("a long enough passphrase", to: "phrase")
        let said = try site.shell(
            """
            conclave secret create --key signing --generate hex:32 --rotate-every 30d --overlap 1h key
            conclave backup create --passphrase-file phrase first.backup
            conclave secret rm key
            conclave backup take --passphrase-file phrase --as key first.backup key
            """)
        #expect(said.contains("has no schedule"), "\(said)")
        #expect(try site.versions("key") == "1 of 1")
    }

    @Test func `the paused replacement of a leaked key advises no abort`() throws {
        let site = try Site("leakedkeys")
        defer { site.cluster.tearDown() }
        let said = try site.shell(
            """
            conclave secret create --key signing --generate password key
            conclave service create --name app --secret key --verify /bin/false --update-monitor 1ms --process -- sleep 1d
            conclave secret update --leaked --generate password --wait key
            """, exits: 10)
        #expect(said.contains("rollout resume") && !said.contains("abort"), "\(said)")
    }

    @Test func `the rollback of another member of its set leaves a data key as it is`() throws {
        let site = try Site("keysets")
        defer { site.cluster.tearDown() }
        try site.write("secrets: {key: {generate: password}, other: {generate: password}}", to: "set.yml")
        try site.shell(
            """
            conclave secret create --key data --generate password key
            conclave secret create --generate password other
            conclave service create --name app --secret key --secret other --update-monitor 1ms --process -- sleep 1d
            conclave secret update --force --canary 1 --monitor 1h -f set.yml
            conclave secret rollout pause key
            """)
        #expect(try site.shell("! conclave secret rollback key other").contains("data key"))
        #expect(try site.shell("! conclave secret rollback other key").contains("data key"))
        try site.shell("conclave secret rollback other")
        #expect(try [site.versions("key"), site.versions("other")] == ["2 of 2", "1 of 2"])
    }

    @Test func `a generated value in base64 has the bytes that were asked for`() throws {
        let site = try Site("base64keys")
        defer { site.cluster.tearDown() }
        let recipes = ["base64:300", "base64:31", "base64:32", "base64url:4096"]
        let names = recipes.indices.map { "k\($0)" }
        let secrets = zip(names, recipes).map { "\($0): {x-generate: '\($1)'}" }.joined(separator: ", ")
        try site.write("{services: {app: {\(Site.task), secrets: \(names)}}, secrets: {\(secrets)}}", to: "shop.yml")
        try site.shell("conclave stack deploy --wait -c shop.yml shop")
        for (name, recipe) in zip(names, recipes) {
            var text = try site.shell("conclave exec shop_app.1 cat /run/secrets/\(name)")
            if recipe.hasPrefix("base64url") {
                #expect(!text.contains("+") && !text.contains("/") && text.contains("-") && text.contains("_"))
                text = text.replacing("-", with: "+").replacing("_", with: "/")
            }
            let bytes = try #require(Data(base64Encoded: text))
            #expect(recipe.hasSuffix(":\(bytes.count)") && bytes.base64EncodedString() == text)
        }
    }
}
