import Foundation
import TestTraits
import Testing

/// A newcomer's first hour at a terminal: TAB, Docker's commands, a task that ends, a narrow window.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "hosts need root"))
struct FirstHourTests {
    private func cluster() throws -> WholeHosts {
        let hosts = try WholeHosts(1)
        do {
            try hosts.startDaemon(1)
            try hosts.must(
                1,
                """
                set -e
                conclave swarm init
                echo x | conclave secret create db-password
                echo x | conclave config create site.conf -
                conclave service create -d --name web --replicas 3 --secret db-password --process -- sh -c 'echo hi; exec sleep 1000'
                """)
            guard try eventually(within: 60, { try hosts.must(1, "conclave service ls").contains("3/3") }) else {
                throw TestFailure(try hosts.must(1, "conclave ps -a"))
            }
        } catch {
            hosts.tearDown()
            throw error
        }
        return hosts
    }

    /// The text typed before TAB, and the completed line; `_` is typed next, to show whether a space was added.
    private static let completions = [
        ("sec", "secret _"), ("secret ins", "secret inspect _"), ("secret inspect d", "secret inspect db-password _"),
        ("config rm ", "config rm site.conf _"), ("node update h", "node update host1 _"),
        ("stack ps ", "stack ps shop _"), ("service logs shop_api.", "service logs shop_api.1 _"),
        ("exec -it sh", "exec -it shop_api.1 _"), ("service scale w", "service scale web=_"),
        ("service rm shop_api zz ", "service rm shop_api zz web _"),
        ("service create --restart-co", "service create --restart-condition _"),
        ("service create --restart-condition on", "service create --restart-condition on-failure _"),
        ("node update --availability=d", "node update --availability=drain _"),
        ("service create --secret d", "service create --secret db-password _"),
        ("service create --secret target=a,source=d", "service create --secret target=a,source=db-password _"),
        ("ps -f desired-state=sh", "ps -f desired-state=shutdown _"),
        (
            "-H unix:///run/conclave/control.sock secret rm d",
            "-H unix:///run/conclave/control.sock secret rm db-password _"
        ),
        ("secret create new zeb", "secret create new zebra.txt _"),
        ("stack deploy -c zeb", "stack deploy -c zebra.txt _"),
        ("stack deploy --compose-file=zeb", "stack deploy --compose-file=zebra.txt _"),
        // The folder has a file zebra.txt, but none of these arguments takes a file.
        ("secret create zeb", "secret create zeb_"), ("secret rm zeb", "secret rm zeb_"), ("zeb", "zeb_"),
        ("service create --name zeb", "service create --name zeb_"), ("exec web.1 cat zeb", "exec web.1 cat zeb_"),
        ("-H /nowhere secret rm d", "-H /nowhere secret rm d_"),
    ]

    @Test(arguments: [
        ("bash --norc", "source <(conclave completion bash)"),
        ("zsh -f", "bindkey -e; source <(conclave completion zsh)"),
        ("zsh -f", "conclave completion zsh >_conclave; fpath+=(~); autoload compinit; compinit -u; bindkey -e"),
        ("fish", "conclave completion fish | source"),
    ])
    func `TAB completes commands, names and values in a real shell, and files only where a file is expected`(
        shell: String, setup: String
    ) throws {
        let hosts = try cluster()
        defer { hosts.tearDown() }
        let stack = "services: {api: {x-conclave-process: true, command: sleep 1000}}"
        try hosts.must(1, "touch zebra.txt; conclave stack deploy -c - shop", input: stack)
        // Other users choose labels, so this stack's name must not reach a command line.
        try hosts.must(
            1,
            "conclave service create -d --name zz --replicas 0 --label 'conclave.stack.namespace=s$(touch hacked)' "
                + "--process -- /bin/true")
        #expect(try hosts.must(1, "conclave stack ls").contains("s$(touch hacked)"))
        #expect(try eventually { try hosts.must(1, "conclave ps").contains("shop_api.1") })
        // Ctrl-A goes to the line's beginning, where an echo is put before the completed command.
        let keys = Self.completions.map { "conclave \($0.0)\t_\u{1}echo >>lines \r" }.joined()
        let screen = try hosts.run(
            1, "TERM=xterm script -qec '\(shell)' /dev/null", input: "\(setup)\r\(keys)exit\r")
        let lines = try hosts.run(1, "cat lines").lines
        #expect(lines == Self.completions.map { "conclave \($0.1)" }, "\(screen.output.suffix(300))")
        #expect(!screen.output.contains("_conclave:") && !screen.output.contains("conclave: "))
    }

    @Test func `Docker's commands work, or say in one line what to type`() throws {
        let hosts = try cluster()
        defer { hosts.tearDown() }
        #expect(try hosts.must(1, "conclave ps --format '{{.Name}}'") == "web.1\nweb.2\nweb.3\n")
        #expect(try eventually { try hosts.must(1, "conclave logs --raw web") == "hi\nhi\nhi\n" })
        #expect(try hosts.must(1, "conclave info").contains("Leader:"))
        #expect(try hosts.must(1, "conclave stats --no-stream --format '{{.Name}}' web.2") == "web.2\n")
        #expect(
            try hosts.must(1, "conclave inspect -f '{{.Spec.Name}}' web db-password site.conf")
                == "web\ndb-password\nsite.conf\n")
        #expect(try hosts.must(1, "conclave inspect -f '{{.Slot}}' web.3") == "3\n")
        #expect(try hosts.must(1, "conclave inspect -f '{{.Status.Addr}}' host1") == "10.0.0.11\n")
        #expect(try hosts.run(1, "conclave inspect --type secret web").code == 3)
        for words in ["network connect a b", "volume create v"] {
            let refused = try hosts.run(1, "conclave \(words)")
            #expect(refused.code == 2 && refused.lines.count == 1, "\(refused.all)")
            #expect(refused.output.contains(/is not supported: .*conclave [a-z]+/), "\(refused.all)")
        }
        let login = try hosts.run(1, "conclave login -u me")
        #expect(login.code == 2 && login.lines.count == 1, "\(login.all)")
        #expect(login.output.contains(/is not supported: .*use docker login.*conclave [a-z]+/), "\(login.all)")
        for task in ["web", "web.7"] {
            #expect(
                try hosts.run(1, "conclave exec \(task) ls").output.contains(
                    "service web has 3 tasks: web.1, web.2, web.3"))
        }
        try hosts.must(1, "echo piped | conclave secret update db-password")
        #expect(try eventually { try hosts.must(1, "conclave exec web.1 cat /run/secrets/db-password") == "piped\n" })
    }

    @Test func `on a terminal, status leads with the verdict and rows are wrapped; a pipe gets whole lines`() throws {
        let hosts = try cluster()
        defer { hosts.tearDown() }
        func screen(_ words: String, columns: Int = 80) throws -> [String] {
            let lines = try hosts.must(1, "script -qec 'stty cols \(columns) rows 24; conclave \(words)' /dev/null")
                .split(whereSeparator: \.isNewline).map(String.init)
            #expect(lines.allSatisfy { $0.count <= columns }, "\(lines)")
            return lines
        }
        func unwrapped(_ lines: [String]) -> String {
            lines.flatMap { $0.split(separator: " ") }.joined(separator: " ")
        }
        try hosts.must(1, backUpCluster)
        #expect(try screen("status").first == "Healthy: the cluster has no problems.")

        try hosts.must(
            1, "echo x | conclave secret create --expires 2020-01-01 a-certificate-that-has-expired-long-ago")
        try hosts.waitFor(1, "! conclave status --check")
        let parts = try hosts.must(1, "conclave problem ls --format '{{.Code}}\\n{{.Message}}\\n{{.Advice}}'")
            .split(separator: "\n")
        try #require(parts.count == 3, "\(parts)")
        for columns in [60, 80] {
            let status = try screen("status", columns: columns)
            #expect(status[0].hasPrefix("Needs attention: the cluster has 1 "), "\(status)")
            #expect(status[1].contains(parts[0]), "\(status)")
            #expect(unwrapped(status).contains("\(parts[1]) try: \(parts[2]) Node: host1"), "\(status)")
            let list = try screen("problem ls", columns: columns)
            #expect(list[1].hasPrefix(parts[0]), "\(list)")
            #expect(unwrapped(list).hasSuffix("MESSAGE: \(parts[1]) TRY: \(parts[2])"), "\(list)")
        }
        let checklist = unwrapped(try screen("status --production"))
        #expect(checklist.contains("\(parts[2]) Managers: MISSING") && !checklist.contains("Log:"), "\(checklist)")

        let piped = try hosts.must(1, "script -qec 'stty cols 60 rows 24; conclave status | cat' /dev/null")
        #expect(piped.hasPrefix("Node:") && piped.contains("\(parts[1]): \(parts[2])"), "\(piped)")
        #expect(try hosts.run(1, "conclave problem ls").lines.count == 2)
    }

    @Test func `progress shows why a task ended, and a narrow table shows the whole error`() throws {
        let hosts = try cluster()
        defer { hosts.tearDown() }
        try hosts.must(1, "conclave service create --name hi --process -- /bin/echo hello >followed 2>&1 &")
        let isTold = try eventually(within: 60) {
            try hosts.must(1, "cat followed").contains(
                /1\/1: complete: the program ended with exit code 0; next try in \d+s/)
        }
        let followed = try hosts.must(1, "cat followed")
        #expect(isTold && followed.contains("use --mode replicated-job for a job"), "\(followed)")

        let name = "a-service-with-a-name-that-is-much-too-long-for-the-table"
        let failed = try hosts.run(
            1,
            "cp /bin/true /tmp/job; conclave service create --name \(name) --restart-condition none --process /tmp/job")
        #expect(failed.code == 1 && failed.output.contains("a task has its own /tmp"), "\(failed.all)")
        let table = try hosts.must(1, "script -qec 'stty cols 80 rows 24; conclave service ps \(name)' /dev/null")
            .split(whereSeparator: \.isNewline)
        #expect(table.allSatisfy { $0.count <= 80 }, "\(table)")
        #expect(table[1].contains("\(name).1"), "\(table)")
        let error = table.drop { !$0.contains("ERROR: ") }.prefix { !$0.hasPrefix("cause:") }.flatMap {
            $0.split(separator: " ")
        }.joined(
            separator: " ")
        #expect(
            error.hasPrefix("ERROR: \"the program was not found") && error.hasSuffix("for example to /srv\""),
            "\(table)")
    }
}
