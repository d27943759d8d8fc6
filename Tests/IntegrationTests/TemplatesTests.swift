import Foundation
import TestTraits
import Testing

@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"))
struct TemplatesTests {
    @Test func `templates follow their secrets, and commands give values only when they may and succeed`() throws {
        let cluster = try TestCluster("templates")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        let site = Site(cluster: cluster)
        try checkFiles(site)
        try checkVariable(site)
        try checkCommands(site)
        try checkCertificates(site)
        try checkMemory(site)
        #expect(try !cluster.isOnDisk("canary"))
    }

    private struct Site {
        let cluster: TestCluster

        /// - Parameter last: an argument that may have spaces.
        @discardableResult
        func ask(_ line: String, _ last: String..., input: String? = nil, fails: Bool = false, saying text: String = "")
            throws -> String
        {
            let words = line.split(separator: " ").map(String.init) + last
            let finished = try cluster.conclave("m1", arguments: words, input: input.map { Data($0.utf8) })
            #expect((finished.code != 0) == fails, "\(line): \(finished.all)")
            #expect(text.isEmpty || finished.all.contains(text), "\(line): \(finished.all)")
            #expect(line.hasPrefix("exec") || !finished.all.contains("canary"), "\(line): \(finished.all)")
            return finished.output
        }
    }

    private let update = "secret update --wait --monitor 0s"

    private func checkFiles(_ site: Site) throws {
        func deploy(_ driver: String, _ name: String = "db", fails: Bool = false, saying text: String = "") throws {
            let stack = """
                services:
                  web:
                    x-conclave-process: true
                    command: sleep infinity
                    deploy: {update_config: {monitor: 1ms}}
                    secrets: [db, other, login]
                    configs:
                      - source: page
                        x-verify: "! grep bad $$CONCLAVE_CONFIGS/page"
                        x-on-change: "exec:cat /run/configs/page >>/tmp/told"
                secrets:
                  db: {external: true}
                  other: {external: true}
                  login: {content: 'canary:{{secret "db" | shell}}', template_driver: "\(driver)"}
                configs:
                  page: {content: '<{{secret "\(name)" | url}}>', template_driver: "\(driver)"}
                """
            try site.ask("stack deploy --wait --monitor 0s -c - shop", input: stack, fails: fails, saying: text)
        }
        for name in ["db", "other"] { try site.ask("secret create \(name) -", input: "canary/1") }
        try site.ask(
            "secret create --template-driver golang typo -", input: "{{canary}}", fails: true, saying: "line 1")
        try deploy("")
        try site.ask("exec shop_web.1 cat /run/configs/page", saying: "<{{secret")
        try deploy("golang", "none", fails: true, saying: "does not have")
        try deploy("golang")
        try deploy("golang", saying: "Nothing has changed")
        try site.ask("\(update) other -", input: "canary/2")
        try site.ask("\(update) db -", input: "canary/bad/1/2", fails: true, saying: "<***>")
        try site.ask("\(update) db -", input: "canary\0", fails: true, saying: "shell can't quote a zero byte")
        try site.ask("secret usage db", saying: "exec:")
        site.cluster.stop("m1")
        try site.cluster.start("m1")
        try site.cluster.waitRunning("m1", "shop_web", 1)
        try site.ask("\(update) db -", input: "canary/3")
        let told = try site.ask("exec shop_web.1 cat /tmp/told /run/secrets/login")
        // A restarted daemon may repeat a notice.
        #expect(told.wholeMatch(of: /(<canary%2F1>){1,2}<canary%2F3>canary:'canary\/3'/) != nil, "\(told)")
    }

    private func checkVariable(_ site: Site) throws {
        let create = "service create -d --secret other --update-monitor 1ms --restart-condition none --name"
        try site.ask("\(create) api --env", "URL=a:{{secret `other`}}@b", "--process", "--", "sleep", "infinity")
        try site.ask("\(create) lost --env", "URL={{secret .Task.Slot}}", "--process", "--", "sleep", "infinity")
        try site.cluster.waitRunning("m1", "api", 1)
        let tasks = try site.ask("service ps -q api")
        try site.ask("\(update) other -", input: "canary\0", fails: true, saying: "zero byte")
        #expect(try site.ask("service ps -q api") == tasks)
        #expect(
            try eventually {
                try site.cluster.ask("service ps --no-trunc lost").output.contains("secret target 1 not found")
            })
        try site.ask("service rm lost")
        try site.ask("\(update) other -", input: "canary4\n")
        try site.ask("exec api.1 printenv URL", saying: "a:canary4@b")
        try site.ask("service inspect api", saying: "{{secret")
    }

    /// The check reads the result, and a daemon that restarts without a label keeps the files until the label is back.
    private func checkCertificates(_ site: Site) throws {
        let pair = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=a -keyout -"
        try site.ask("secret create pair --from-command", pair)
        try site.ask("config create --template-driver golang pem -", input: "{{secret `pair`}}{{.Service.Labels.a}}")
        let files = "--secret pair --config source=pem,verify=builtin:certificate"
        try site.ask("service create -d --name tls --label a= \(files) --process -- sleep infinity")
        try site.cluster.waitRunning("m1", "tls", 1)
        try site.ask("\(update) pair -", input: "garbage", fails: true, saying: "holds no certificate")
        try site.ask("service update -d --label-rm a tls")
        site.cluster.stop("m1")
        try site.cluster.start("m1")
        #expect(try eventually { try site.cluster.ask("config usage pem").output.contains("no field .a") })
        try site.ask("service update -d --label-add a= tls")
        try site.ask("\(update) pair --from-command", pair)
        #expect(try !site.ask("config usage pem").contains("failed"))
    }

    private func checkMemory(_ site: Site) throws {
        let (value, text) = (Canary(), Canary())
        let actions = "{{$v := secret `db`}}{{base64 $v}}{{printf `%q` $v}}{{print (trim $v) 1 | shell}}"
        try site.ask("\(update) shop_login -", input: text.mark + actions + text.mark)
        try site.ask("\(update) db -", input: value.mark + value.mark)
        let sightings = try search([value, text], in: try #require(site.cluster.daemons["m1"]?.pid))
        #expect(sightings.contains { $0.form.hasPrefix("base64") })
        #expect(sightings.filter { !$0.isLocked }.isEmpty)
    }

    private func checkCommands(_ site: Site) throws {
        try site.ask("secret create made --from-command", "yes | head -n 1 || true")
        let failures = [
            ("echo canary; exit 3", "exit code 3"), ("(echo canary; false) | cat", "exit code 1"), ("true", "nothing"),
            ("echo canary; kill -9 $$", "signal 9"), ("yes", "more than"), ("no-such-program", "exit code 127"),
        ]
        for (line, text) in failures {
            try site.ask("secret update made --from-command", line, fails: true, saying: text)
        }
        let mark = site.cluster.base.appending(path: "ran").path
        let command = "from-command: 'touch \(mark); echo canary'"
        let stack = "services: {a: {image: a, deploy: {replicas: 0}}}\nsecrets: {b: {x-\(command)}}"
        let set = "secrets: {made: {\(command)}}"
        for (line, file) in [("stack deploy -c - run", stack), ("secret update -f -", set)] {
            try site.ask(line, input: file, fails: true, saying: "--allow-commands")
            try site.ask("\(line) --allow-commands --dry-run", input: file, fails: true, saying: "runs no command")
        }
        #expect(try site.cluster.must("m1", "stack", "config", "-c", "-", input: stack).contains("x-working-dir"))
        #expect(!FileManager.default.fileExists(atPath: mark))
        let (allowed, version) = ("secret update --allow-commands -f -", "secret inspect -f v{{.CurrentVersion}} made")
        try site.ask(allowed, input: set + "\nconfigs: {shop_page: {from-command: ['false']}}", fails: true)
        try site.ask(version, saying: "v1")
        try site.ask(allowed, input: set)
        try site.ask(version, saying: "v2")
        try site.ask("stack deploy --allow-commands -c - run", input: stack, saying: "Creating secret run_b")
        try site.ask("stack deploy --dry-run -c - run", input: stack)
    }
}
