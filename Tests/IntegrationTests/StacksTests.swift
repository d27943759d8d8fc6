import Client
import Foundation
import Model
import TestSupport
import TestTraits
import Testing

/// Stacks on real daemons: all or nothing, changed in place, removed without a trace.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "sandboxes and mounts need root"))
struct StacksTests {
    /// The files of a stack, and commands that act on it.
    private struct Stack {
        let cluster: TestCluster
        var file: String { path("shop.yml") }

        func path(_ name: String) -> String { cluster.base.appending(path: name).path }

        func write(_ name: String, _ text: String) throws {
            try Data(text.utf8).write(to: URL(filePath: path(name)))
        }

        func deploy(_ flags: String...) throws -> Finished {
            try cluster.conclave("m1", arguments: ["stack", "deploy", "-c", file] + flags + ["shop"])
        }

        func read(_ task: String, _ path: String) throws -> String {
            try cluster.must("m1", "exec", task, "cat", path)
        }

        /// Listings and revisions that show whether any part of the stack changed.
        func state() throws -> [String] {
            try [
                ["service", "ls", "--format", "{{.ID}} {{.Name}} {{.Replicas}}"],
                ["secret", "ls", "--format", "{{.ID}} {{.Name}}"],
                ["config", "ls", "--format", "{{.ID}} {{.Name}}"],
                ["secret", "inspect", "shop_key", "--format", "{{.Version.Index}}"],
                ["config", "inspect", "shop_page", "--format", "{{.Version.Index}}"],
                ["service", "inspect", "shop_agent", "--format", "{{.Version.Index}}"],
            ].map { try cluster.conclave("m1", arguments: $0).all }
        }
    }

    private static let processes =
        """
        services:
          agent:
            x-conclave-process: true
            command: /bin/sleep 1000000
            secrets: [key]
            configs: [page]

        """ + values

    private static let values = """
        secrets:
          key:
            file: ./key.txt
        configs:
          page:
            file: ./page.txt

        """

    private func processStack(_ name: String) throws -> Stack {
        let cluster = try TestCluster(name)
        try cluster.form(managers: ["m1"], workers: ["w1"])
        let stack = Stack(cluster: cluster)
        try stack.write("shop.yml", Self.processes)
        try stack.write("key.txt", "the first key")
        try stack.write("page.txt", "the first page")
        return stack
    }

    // MARK: - Beyond Docker's stacks

    @Test func `a deploy repeats a migration whose secret was updated, and says so beforehand`() throws {
        let cluster = try TestCluster("step")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        let stack = Stack(cluster: cluster)
        try stack.write(
            "shop.yml",
            """
            services:
              prepare:
                x-conclave-process: true
                command: /usr/bin/wc -c /run/secrets/key
                secrets: [key]
                deploy: {update_config: {monitor: 100ms}}
              app:
                x-conclave-process: true
                command: /bin/sleep 1000000
                depends_on: {prepare: {condition: service_completed_successfully}}
                deploy: {update_config: {monitor: 100ms}}
            secrets: {key: {external: true}}

            """)
        try cluster.must("m1", "secret", "create", "key", "-", input: "one")
        try #require(try stack.deploy("--wait").code == 0)
        try cluster.must("m1", "secret", "update", "--wait", "key", "-", input: "a longer one")

        let reason = "service shop_prepare runs again: its last run had another version of secret key"
        let preview = try stack.deploy("--dry-run")
        #expect(preview.code == 10 && preview.all.contains(reason))
        #expect(preview.lines.contains { $0.contains("shop_prepare.1") && $0.hasSuffix("start") })
        let deployed = try stack.deploy("--wait")
        #expect(deployed.code == 0 && deployed.all.contains(reason))
        #expect(try cluster.must("m1", "service", "logs", "shop_prepare").contains("12 /run/secrets/key"))
        #expect(try stack.deploy("--dry-run").code == 0)
    }

    @Test func `one bad service prevents all changes, in a first deployment and in a later one`() throws {
        let stack = try processStack("allornothing")
        let cluster = stack.cluster
        defer { cluster.tearDown() }
        let bad = Self.processes.replacing(
            "secrets:\n  key:",
            with: """
                  bad:
                    x-conclave-process: true
                    command: /bin/sleep 1
                    secrets: [missing]
                secrets:
                  missing:
                    external: true
                  key:
                """)
        try stack.write("shop.yml", bad)
        let first = try stack.deploy()
        #expect(first.code == 3, "\(first.all)")
        #expect(
            first.errors.contains("stack shop was not deployed: service shop_bad: secret not found: missing"),
            "\(first.all)")
        for list in ["service", "secret", "config"] { #expect(try cluster.must("m1", list, "ls", "-q") == "") }

        try stack.write("shop.yml", Self.processes)
        #expect(try stack.deploy().code == 0)
        try cluster.waitRunning("m1", "shop_agent", 1)
        let before = try stack.state()
        try stack.write("shop.yml", bad.replacing("sleep 1000000", with: "sleep 2000000"))
        try stack.write("key.txt", "the second key")
        try stack.write("page.txt", "the second page")
        let second = try stack.deploy("--prune")
        #expect(second.code == 3, "\(second.all)")
        let after = try stack.state()
        #expect(after == before)
        #expect(try stack.read("shop_agent.1", "/run/secrets/key") == "the first key")
    }

    @Test func `a changed secret file is a new version, in the same process`() throws {
        let stack = try processStack("changed")
        let cluster = stack.cluster
        defer { cluster.tearDown() }
        let deployed = try stack.deploy("--wait")
        #expect(deployed.code == 0, "\(deployed.all)")
        #expect(
            deployed.errors.hasPrefix(
                "Creating secret shop_key\nCreating config shop_page\nCreating service shop_agent\n"),
            "\(deployed.all)")
        #expect(deployed.errors.hasSuffix("verify: Service shop_agent converged\n"), "\(deployed.all)")
        let process = try cluster.must("m1", "stack", "ps", "shop", "--format", "{{.ID}} {{.Pid}}")
        #expect(try stack.deploy().errors == "Nothing has changed in stack shop\n")

        try stack.write("key.txt", "the second key")
        let changed = try stack.deploy()
        #expect(changed.errors.hasPrefix("Updating secret shop_key (version 2)\nfollow it with: "), "\(changed.all)")
        let isNew = try eventually { try stack.read("shop_agent.1", "/run/secrets/key") == "the second key" }
        #expect(isNew)
        #expect(try cluster.must("m1", "stack", "ps", "shop", "--format", "{{.ID}} {{.Pid}}") == process)
        for value in ["the first key", "the second key"] {
            let isLeaked = try cluster.isOnDisk(value)
            #expect(!isLeaked)
        }
    }

    @Test func `the output of stack config deploys the same stack from any folder`() throws {
        let stack = try processStack("whole")
        let cluster = stack.cluster
        defer { cluster.tearDown() }
        try stack.write(".env", "TAG=7\nexport NAME='of the file'\n")
        try stack.write("more.env", "FROM=\"a b\" # a remark\n")
        let environment = "    environment: {TAG: \"${TAG}\", PRICE: '$$5'}\n    env_file: more.env\n"
        try stack.write(
            "shop.yml", Self.processes.replacing("secrets:\n  key:", with: environment + "secrets:\n  key:"))
        let deployed = try stack.deploy("--wait")
        #expect(deployed.errors.hasPrefix("Reading variables from \(stack.path(".env"))\n"), "\(deployed.all)")
        let shown = try cluster.must("m1", "exec", "shop_agent.1", "env").split(separator: "\n")
        for variable in ["TAG=7", "PRICE=$5", "FROM=a b"] { #expect(shown.contains(Substring(variable)), "\(shown)") }

        let whole = try cluster.must("m1", "stack", "config", "-c", stack.file)
        let again = try cluster.conclave("m1", "stack", "deploy", "-c", "-", "shop", input: whole)
        #expect(again.errors.hasSuffix("format: raw}]\nNothing has changed in stack shop\n"), "\(again.all)")
    }

    @Test func `a missing file is reported before anything is sent`() throws {
        let stack = try processStack("absent")
        let cluster = stack.cluster
        defer { cluster.tearDown() }
        try stack.write("shop.yml", Self.processes.replacing("./page.txt", with: "./absent.txt"))
        // As many deployments as may be under way.
        for _ in 0..<16 { #expect(try stack.deploy().errors.contains("no such file or directory")) }
        try stack.write("shop.yml", Self.processes)
        let deployed = try stack.deploy()
        #expect(deployed.code == 0, "\(deployed.all)")
    }

    @Test func `configs that fill more than a message are deployed, listed and shown`() throws {
        let stack = try processStack("large")
        let cluster = stack.cluster
        defer { cluster.tearDown() }
        let names = ["a", "b", "c"]
        for name in names { try stack.write("\(name).txt", String(repeating: name, count: 900_000)) }
        let more = "configs:\n" + names.map { "  \($0): {file: \($0).txt}\n" }.joined()
        try stack.write("more.yml", more)
        let deployed = try stack.deploy("-c", stack.path("more.yml"))
        #expect(deployed.code == 0, "\(deployed.all)")
        let again = try stack.deploy("-c", stack.path("more.yml"))
        #expect(again.errors == "Nothing has changed in stack shop\n", "\(again.all)")
        let listed = try cluster.must("m1", "config", "ls", "--format", "{{.Name}}")
        #expect(listed == (names + ["page"]).map { "shop_\($0)" }.joined(separator: "\n"))
        let shown = try cluster.must(
            "m1", "config", "inspect", "--format", "{{len .Spec.Data}}", "shop_a", "shop_b", "shop_c")
        #expect(shown == "1200000\n1200000\n1200000")
    }

    @Test func `a further network of a stack costs one further request`() throws {
        let stack = try processStack("requests")
        defer { stack.cluster.tearDown() }
        let client = try ClusterClient(host: "unix://" + stack.cluster.socket("m1"))
        func requests(toDeploy count: Int) throws -> Int {
            let names = (1...count).map { "n\($0)" }.joined(separator: ", ")
            try stack.write(
                "shop.yml",
                """
                services:
                  web: {image: nginx, networks: [\(names)], deploy: {replicas: 0}}
                networks: {\(names)}
                """)
            let before = try #require(try client.localStatus().counts).requests
            try stack.cluster.must(
                "m1", "stack", "deploy", "--resolve-image", "never", "-c", stack.file, "with\(count)")
            return Int(try #require(try client.localStatus().counts).requests - before)
        }
        #expect(try requests(toDeploy: 21) - requests(toDeploy: 1) == 20)
    }

    // MARK: - Waiting

    @Test func `waiting ends at the time limit with the reason, or with Ctrl-C, and the work continues`() throws {
        let stack = try processStack("waiting")
        let cluster = stack.cluster
        defer { cluster.tearDown() }
        let nowhere = "    deploy: {placement: {constraints: [node.labels.x == y]}}\n"
        try stack.write("shop.yml", Self.processes.replacing("secrets:\n  key:", with: nowhere + "secrets:\n  key:"))
        let late = try stack.deploy("--detach=false", "--timeout", "1s")
        #expect(late.code == 8, "\(late.all)")
        #expect(late.errors.contains("service shop_agent has 0 of 1 tasks after 1s"), "\(late.all)")
        #expect(late.errors.contains("no suitable node"), "\(late.all)")
        let detached = try stack.deploy("--detach")
        #expect(detached.code == 0 && detached.errors == "Nothing has changed in stack shop\n", "\(detached.all)")

        let waiting = try Running(
            productsFolder.appending(path: "conclave").path,
            ["--host", "unix://\(cluster.socket("m1"))", "stack", "deploy", "--wait", "-c", stack.file, "shop"])
        let isWaiting = eventually { waiting.errors.contains("no suitable node") }
        #expect(isWaiting, "\(waiting.errors)")
        kill(waiting.pid, SIGINT)
        let finished = waiting.wait()
        #expect(finished.code == 130)
        #expect(finished.errors.contains("Operation continuing in background."), "\(finished.all)")
        try cluster.must("m1", "node", "update", "--label-add", "x=y", "w1")
        try cluster.waitRunning("m1", "shop_agent", 1)
    }

    // MARK: - With real engines

    /// `web` on every node, `peer` beside one of them, and a process.
    private static let containers = """
        services:
          web:
            image: centos
            command: sleep 1000000
            init: true
            secrets: [key]
            configs:
              - source: page
                target: /etc/page
            networks: [front]
            deploy: {mode: global}
          peer:
            image: centos
            command: sleep 1000000
            init: true
            networks: [front]
            deploy:
              placement:
                constraints: [node.hostname == w1]
        networks:
          front:

        """

    @Test(
        .enabled(if: RealEngine.canRun, "needs root, docker.io, podman and busybox-static"),
        arguments: RealEngine.kinds
    )
    func `a stack of containers and processes is deployed, updated and removed`(_ kind: String) throws {
        let hosts = try Rig("stack", engine: kind)
        defer { hosts.tearDown() }
        let cluster = hosts.cluster
        let stack = Stack(cluster: cluster)
        try stack.write("shop.yml", Self.containers)
        try stack.write("more.yml", Self.processes)
        try stack.write("key.txt", "the first key")
        try stack.write("page.txt", "the first page")
        let more = stack.path("more.yml")
        let deployed = try stack.deploy("-c", more, "--wait")
        #expect(deployed.code == 0, "\(deployed.all)")
        for service in ["web", "peer", "agent"] {
            #expect(
                deployed.errors.contains("shop_\(service): verify: Service shop_\(service) converged\n"),
                "\(deployed.all)")
        }
        #expect(try cluster.must("m1", "stack", "ls", "--format", "{{.Name}} {{.Services}}") == "shop 3")

        let web = try cluster.must("m1", "service", "ps", "shop_web", "--format", "{{.Name}}").split(separator: "\n")
            .map(String.init)
        #expect(web.count == 3)
        let front = Dictionary(uniqueKeysWithValues: hosts.nodes.map { ($0, ["shop_front"]) })
        #expect(try hosts.networks() == front)
        for task in web {
            #expect(try stack.read(task, "/run/secrets/key") == "the first key")
            #expect(try stack.read(task, "/etc/page") == "the first page")
        }
        #expect(try stack.read("shop_agent.1", "/run/secrets/key") == "the first key")
        #expect(try hosts.resolve("tasks.web", in: "shop_peer.1").count == 3)

        // New values, in the same containers.
        let containers = try hosts.containers()
        try stack.write("key.txt", "the second key")
        try stack.write("page.txt", "the second page")
        let changed = try stack.deploy("-c", more, "--wait")
        #expect(
            changed.errors.hasPrefix("Updating secret shop_key (version 2)\nUpdating config shop_page (version 2)\n"),
            "\(changed.all)")
        for task in web + ["shop_agent.1"] {
            let isNew = try eventually { try stack.read(task, "/run/secrets/key") == "the second key" }
            #expect(isNew)
        }
        for task in web {
            let isNew = try eventually { try stack.read(task, "/etc/page") == "the second page" }
            #expect(isNew)
        }
        #expect(try hosts.containers() == containers)

        // Pruned, and removed.
        try stack.write("more.yml", Self.values)
        let pruned = try stack.deploy("-c", more, "--prune", "--detach")
        #expect(
            pruned.code == 0 && pruned.errors.hasPrefix("Removing service shop_agent\nUnchanged tags"), "\(pruned.all)")
        #expect(try cluster.must("m1", "stack", "services", "shop", "--format", "{{.Name}}") == "shop_peer\nshop_web")
        try cluster.must("m1", "stack", "rm", "shop")
        #expect(try !cluster.must("m1", "network", "ls").contains("shop_"))
        for list in ["service", "secret", "config", "stack"] {
            #expect(try cluster.must("m1", list, "ls", "--format", "{{.Name}}") == "")
        }
        let areEmpty = try hosts.areEmpty()
        let left = try (hosts.containers(), hosts.networks())
        #expect(areEmpty, "\(left)")
    }
}
