import Foundation
import TestSupport
import TestTraits
import Testing

/// `conclave-web` beside real daemons, read by Prometheus and by Chromium.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"))
final class WebTests {
    private let cluster: TestCluster
    private let canary = Canary()
    private var programs: [Running] = []
    private var port = ""
    private let rules = Repository.root.path + "/Tools/Packaging/prometheus/alerts.yml"
    private var monitor: String { cluster.folder("m2").path + "/monitor.sock" }
    private var tokenFile: String { cluster.base.path + "/token" }
    private var token: String {
        ((try? String(contentsOfFile: tokenFile, encoding: .utf8)) ?? "").filter { $0 != "\n" }
    }

    init() throws { cluster = try TestCluster("web") }

    deinit {
        for program in programs where program.isRunning {
            kill(program.pid, SIGKILL)
            _ = program.wait()
        }
        cluster.tearDown()
    }

    private func startProgram(_ path: String, _ arguments: [String], until pattern: Regex<(Substring, Substring)>)
        throws -> String
    {
        let program = try Running(path, arguments)
        programs.append(program)
        try cluster.waitUntil("\(path) listens") { program.errors.contains(pattern) }
        return String(try #require(program.errors.firstMatch(of: pattern)).1)
    }

    private func startWeb(reading socket: String? = nil) throws {
        port = try startProgram(
            productsFolder.path + "/conclave-web",
            ["--listen", "127.0.0.1:0", "--host", socket ?? monitor, "--token-file", tokenFile],
            until: /serving on (.*)\n/)
    }

    private func formCluster() throws {
        try cluster.start("m2", ["--monitor-socket", monitor])
        try cluster.form(managers: ["m1", "m2", "m3"], workers: ["w1"])
        _ = try cluster.conclave(
            "m1", arguments: ["secret", "create", "--expires", "1h", "db", "-"], input: canary.value(bytes: 64))
        try cluster.must("m1", "config", "create", "settings", "-", input: "private")
        try cluster.must(
            "m1", "service", "create", "-d", "--name", "web", "--mode", "global", "--secret", "db", "--process", "--",
            "sleep", "1000")
        try cluster.waitRunning("m1", "web", 4)
    }

    private func setRecoveryKey(on node: String) throws {
        try cluster.must(node, "swarm", "recovery-key", "--save", cluster.base.path + "/recovery.key")
    }

    private func backUp(on node: String) throws {
        try cluster.shell("umask 077; echo correct horse battery staple >passphrase")
        let folder = cluster.base.path
        try cluster.must(node, "backup", "create", "--passphrase-file", folder + "/passphrase", folder + "/backup")
    }

    /// The body, then the status code.
    private func get(_ path: String, withToken: Bool = true) throws -> String {
        let header = withToken ? ["--header", "Authorization: Bearer \(token)"] : []
        return try run(
            "/usr/bin/curl",
            ["--silent", "--noproxy", "*", "--write-out", "%{http_code}", "http://\(port)\(path)"] + header
        ).output
    }

    @Test func `Prometheus scrapes the metrics, and the alerts use only metrics that exist`() throws {
        try formCluster()
        try cluster.must("m1", "secret", "create", "--generate", "password", "--rotate-every", "30d", "monthly")
        try startWeb()
        #expect(try get("/metrics", withToken: false).hasSuffix("401"))
        let metrics = String(try get("/metrics").dropLast(3))
        let judged = try run("/usr/bin/promtool", ["check", "metrics"], input: Data(metrics.utf8))
        #expect(judged.code == 0, "\(judged.all)")
        #expect(try run("/usr/bin/promtool", ["check", "rules", rules]).code == 0)
        let alerts = try String(contentsOfFile: rules, encoding: .utf8)
        let names = metrics.matches(of: /# TYPE conclave_(\w+)/).map(\.1)
        #expect(names.count > 25)
        #expect(alerts.matches(of: /conclave_(\w+)/).map(\.1).filter { !names.contains($0) && $0 != "problem" } == [])

        let settings = """
            global: {scrape_interval: 1s, evaluation_interval: 1s}
            rule_files: [\(rules)]
            scrape_configs: [{job_name: conclave, authorization: {credentials_file: \(tokenFile)}, static_configs: [{targets: ["\(port)"]}]}]
            """
        try settings.write(toFile: cluster.base.path + "/prometheus.yml", atomically: false, encoding: .utf8)
        let prometheus = try startProgram(
            "/usr/bin/prometheus",
            [
                "--config.file=\(cluster.base.path)/prometheus.yml", "--storage.tsdb.path=\(cluster.base.path)/series",
                "--web.listen-address=127.0.0.1:0",
            ],
            until: /"Listening on" address=(\S+)/)
        func waitTrue(_ query: String) throws {
            try cluster.waitUntil(query) {
                let answer = try run("/usr/bin/promtool", ["query", "instant", "http://\(prometheus)", query])
                try #require(!answer.errors.contains("bad_data"), "\(query): \(answer.all)")
                return answer.output.contains("=>")
            }
        }
        try waitTrue(#"conclave_service_running_tasks{service="web"} == 4"#)
        try waitTrue("conclave_rotation_next_timestamp_seconds > time() and conclave_rotation_overdue == 0")
        try cluster.must("m1", "secret", "rotate", "monthly")
        try backUp(on: "m1")
        try cluster.must("m1", "secret", "update", "--expires", "1s", "db")
        cluster.kill("w1")
        try waitTrue(#"ALERTS{alertname="ConclaveSecretExpiring"}"#)
        try waitTrue(#"conclave_problem{code="value-expired", kind="secret", name="db", accepted="false"} == 1"#)
        try waitTrue(#"ALERTS{alertname="ConclaveNodeDown", node="w1"} and on () conclave_nodes_lost_total == 1"#)

        // By now the cluster has something for every panel to show.
        let dashboard = try Dashboard(job: "conclave")
        #expect(dashboard.queries.count > 20)
        for query in dashboard.metrics + dashboard.queries { try waitTrue(query) }
    }

    @Test func `health tells every state of the daemon apart, and the monitor socket changes and reveals nothing`()
        throws
    {
        try startWeb()
        func waitReady(_ answers: String...) throws {
            try cluster.waitUntil("/readyz says \(answers)") { answers.contains(try get("/readyz", withToken: false)) }
        }
        try waitReady("down\n502")
        try cluster.start("m2", ["--monitor-socket", monitor])
        try waitReady("outside\n501")
        cluster.stop("m2")
        try formCluster()
        try waitReady(try cluster.leader("m1") == "m2" ? "leader\n200" : "standby\n202")
        #expect(canary.forms(in: Data(try (get("/overview.json") + get("/metrics")).utf8)) == [])
        for words in [
            ["secret", "rm", "db"], ["swarm", "join-token", "worker"], ["config", "inspect", "settings"],
            ["swarm", "leave", "-f"], ["service", "logs", "web"], ["exec", "web.1", "true"], ["audit"],
        ] {
            let refused = try run(productsFolder.path + "/conclave", ["--host", monitor] + words)
            #expect(
                refused.code != 0 && refused.errors.contains("the monitor socket only shows"),
                "\(words): \(refused.all)")
        }

        let crowd = """
            import socket, sys
            all = [socket.socket(socket.AF_UNIX) for _ in range(40)]
            for each in all: each.connect(sys.argv[1])
            print(sum(len(each.recv(1)) for each in all))
            """
        // conclave-web has the sixteenth connection.
        try cluster.waitUntil("15 of 40 are greeted") {
            try run("/usr/bin/python3", ["-c", crowd, monitor]).output == "15\n"
        }

        try cluster.must("m1", "swarm", "update", "--autolock=true", "--peer-unlock=false")
        try cluster.waitUntil("m2 has stored the lock") {
            !cluster.stateFiles("m2").contains { $0.hasPrefix("unlock") }
        }
        for node in ["m1", "m3"] { cluster.kill(node) }
        try waitReady("no-quorum\n503")
        cluster.stop("m2")
        try cluster.start("m2", ["--monitor-socket", monitor])
        try waitReady("locked\n423")
        #expect(try get("/healthz", withToken: false) == "locked\n200")
    }

    @Test func `neither a burst of requests nor idle connections silence the server`() throws {
        try startWeb()
        let clients = #"""
            import os, resource, select, signal, socket, sys, time
            resource.setrlimit(resource.RLIMIT_NOFILE, (2048, 2048))
            port, pid, request = int(sys.argv[1].split(":")[1]), int(sys.argv[2]), b"GET /none HTTP/1.1\r\nHost: a\r\n\r\n"
            def connect(text):
                each = socket.create_connection(("127.0.0.1", port))
                each.sendall(text)
                return each
            def is_answered(each): return any(b"/readyz" in part for part in iter(lambda: each.recv(4096), b""))
            def is_open(each):
                poll = select.poll()
                poll.register(each, select.POLLIN)
                return not poll.poll(200)

            # A stalled server goes on only when an idle connection times out.
            witness, burst = connect(b""), [connect(request) for _ in range(128)]
            assert all(map(is_answered, burst)) and is_open(witness)
            os.kill(pid, signal.SIGSTOP)
            time.sleep(0.1)
            for each in burst: each.sendall(request)
            os.kill(pid, signal.SIGCONT)
            print("burst", all(map(is_answered, burst)) and is_open(witness))
            for each in burst: each.close()
            idle = [connect(b"GET /" * (number % 2)) for number in range(1000)]
            print("idle", is_answered(connect(request)) and is_open(idle[300]))
            """#
        let result = try run("/usr/bin/python3", ["-c", clients, port, "\(programs[0].pid)"])
        #expect(result.output == "burst True\nidle True\n", "\(result.all)")
    }

    @Test func `the page is live, light and dark, fits a phone, and loads nothing from elsewhere`() throws {
        try formCluster()
        try setRecoveryKey(on: "m1")
        try startWeb()
        let browser = try Browser(in: cluster.base.path)
        defer { browser.close() }
        func waitShown(_ texts: String...) throws {
            try cluster.waitUntil("the page shows \(texts)") {
                try texts.allSatisfy(browser.evaluate("document.body.innerText").contains)
            }
        }
        try browser.call("Page.navigate", ["url": "http://\(port)/"])
        try waitShown("This page needs its token")
        try browser.call("Page.navigate", ["url": "http://\(port)/#token=\(token)"])
        try waitShown("All is well", "4/4 running", "v1 on 4/4 tasks", "settings")
        #expect(try browser.evaluate("location.href") == "http://\(port)/")

        try cluster.must(
            "m1", "service", "create", "-d", "--name", "bad", "--process", "--", "/<img src=x onerror=alert(1)>")
        try cluster.must(
            "m1", "secret", "update", "--parallelism", "1", "--delay", "1h", "--note", "<b>yearly</b>", "db", "-",
            input: "new")
        cluster.kill("w1")
        try waitShown(
            "node w1 is down", "ssh 127.0.0.1 journalctl", "bad runs 0 of 1 tasks",
            "conclave service ps --cause bad",
            "<img src=x", "v2 running")
        #expect(
            try browser.evaluate("document.images.length + ' ' + document.querySelectorAll('progress').length") == "0 1"
        )
        #expect(
            try browser.evaluate(
                "performance.getEntriesByType('resource').every((each) => each.name.startsWith(origin))") == "true")

        try browser.photograph("page")

        func click(_ text: String) throws {
            #expect(try browser.evaluate("[...document.links].find((a) => a.text == '\(text)').click()") == "undefined")
        }
        try click("db")
        try waitShown("secret db", "History", "being replaced", "<b>yearly</b>", "v1 → v2", "Batch 1", "Stage")
        try browser.photograph("page-secret")
        try click("web")
        try waitShown("service web", "No port is open.")
        try click("Overview")
        try waitShown("Managers", "Expires")
        _ = try browser.evaluate("document.querySelector('#filter').focus()")
        try browser.call("Input.insertText", ["text": "<IMG replicated"])
        try cluster.waitUntil("one row is left") {
            try browser.evaluate("document.querySelectorAll('tbody tr').length") == "1"
        }
        try click("bad")
        try waitShown("service bad", "Errors", "<img src=x")
        #expect(try browser.evaluate("document.images.length") == "0")
        try browser.photograph("page-service")
        _ = try browser.evaluate("history.back()")
        try cluster.waitUntil("the filter is back") {
            try browser.evaluate("document.querySelector('#filter').value") == "<IMG replicated"
        }
        kill(programs[0].pid, SIGKILL)
        try waitShown("No connection")
    }

    @Test func `problems and services come first, and two stacks fit on one screen`() throws {
        try cluster.start("m2", ["--monitor-socket", monitor])
        try cluster.form(managers: ["m2"])
        for stack in ["blog", "shop"] {
            let label = "--label conclave.stack.namespace=\(stack)"
            let secrets = ["db", "key"].map { "secret create --generate password \(label) \(stack)_\($0)" }
            let services = ["api", "cache", "db", "web"].map {
                "service create -d --name \(stack)_\($0) \(label) --secret \(stack)_db --process -- sleep 1000"
            }
            for line in secrets + services { try cluster.must("m2", arguments: line.components(separatedBy: " ")) }
        }
        try cluster.must("m2", "secret", "update", "--expires", "1s", "shop_db")
        try startWeb()
        let browser = try Browser(in: cluster.base.path)
        defer { browser.close() }
        try browser.resize(width: 1400, height: 900)
        try browser.call("Page.navigate", ["url": "http://\(port)/#token=\(token)"])
        try cluster.waitUntil("the page shows the problem and the tasks") {
            try ["value-expired", "8/8"].allSatisfy(browser.evaluate("document.body.innerText").contains)
        }
        let parts = "[...document.querySelectorAll('main :is(.problem, h2)')]"
        let order = "[...new Set(\(parts).map((each) => each.matches('h2') ? each.innerText : 'Problem'))]"
        #expect(try browser.evaluate(order) == "Problem,Services,Stacks,Secrets and configs,Nodes")
        #expect(try browser.evaluate("document.querySelectorAll('tbody tr').length") == "\(8 + 2 + 4 + 1)")
        let height = try #require(Int(try browser.evaluate("document.documentElement.scrollHeight")))
        #expect(height == 900)
        try browser.photograph("page-stacks")
    }

    /// With `CONCLAVE_ACCEPT` set, the picture replaces the one in the manual.
    @Test func `a shop in the middle of a rotation gives the picture for the README`() throws {
        let monitor = cluster.folder("host1").path + "/monitor.sock"
        try cluster.start("host1", ["--monitor-socket", monitor])
        try cluster.form(managers: ["host1", "host2", "host3"])
        for (name, days) in [("db-password", 30), ("cache-password", 30), ("session-key", 7)] {
            try cluster.must("host1", "secret", "create", "--generate", "password", "--rotate-every", "\(days)d", name)
        }
        try cluster.must("host1", "secret", "create", "--expires", "2160h", "payment-api-key", "-", input: "key")
        let settings = "daemon off; pid /dev/null; error_log stderr; events {}"
        try cluster.must("host1", "config", "create", "nginx.conf", "-", input: settings)
        let python = "--process -- python3 -c __import__('signal').pause()"
        for (name, replicas, options) in [
            ("api", 6, "--secret db-password --secret cache-password --secret session-key \(python)"),
            ("billing", 2, "--secret db-password --secret payment-api-key \(python)"),
            ("cache", 1, "--secret cache-password --process -- redis-server --port 0 --unixsocket /tmp/redis.sock"),
            ("web", 3, "--config nginx.conf --process -- nginx -e stderr -c /run/configs/nginx.conf"),
        ] {
            let line = "service create -d --name \(name) --replicas \(replicas) \(options)"
            try cluster.must("host1", arguments: line.components(separatedBy: " "))
        }
        try setRecoveryKey(on: "host1")
        try startWeb(reading: monitor)
        let browser = try Browser(in: cluster.base.path)
        defer { browser.close() }
        func waitShown(_ texts: String...) throws {
            let isShown = try eventually { try texts.allSatisfy(browser.evaluate("document.body.innerText").contains) }
            try #require(isShown, "\((try? browser.evaluate("document.body.innerText")) ?? "")")
        }
        try browser.resize(width: 1400)
        try browser.call("Page.navigate", ["url": "http://\(port)/#token=\(token)"])
        try waitShown("12/12")
        try cluster.must("host1", "secret", "rotate", "--monitor", "1s", "session-key")
        try cluster.must("host1", "secret", "rotate", "--parallelism", "3", "--delay", "1h", "db-password")
        try waitShown("v2 on 3/8 tasks")
        try backUp(on: "host1")
        try waitShown("All is well", "12/12", "v2 on 3/8 tasks", "v2 completed")

        // The picture ends above the nodes, whose addresses are those of a test.
        let nodes = "[...document.querySelectorAll('h2')].find((each) => each.innerText == 'Nodes')"
        let height = try browser.evaluate("Math.floor(\(nodes).getBoundingClientRect().top)")
        try browser.resize(width: 1400, height: try #require(Int(height)))
        let isAccepted = ProcessInfo.processInfo.environment["CONCLAVE_ACCEPT"] != nil
        let folder = isAccepted ? Repository.root.appending(path: "\(Markdown.manual)/Pictures") : productsFolder
        try browser.saveScreenshot(folder.path + "/console.png", ofWholePage: false)
        #expect((10_000..<150_000).contains(try Data(contentsOf: folder.appending(path: "console.png")).count))
    }
}
