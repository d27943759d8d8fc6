import Foundation
import TestSupport
import TestTraits
import Testing

/// Notifications and restores on a real daemon. `Tests/Hosts/slow.py` has the cases that take minutes.
@Suite(.ownProcess, .enabled(if: isRoot, "drivers need root")) struct NotifyTests {
    @Test func `each receiver gets its own format, and its URL goes nowhere else`() throws {
        let hosts = try WholeHosts(1)
        defer { hosts.tearDown() }
        let receiver = "python3 -B \(Repository.root.path)/Tests/Hosts/receiver.py 8065 received"
        try hosts.must(1, "\(receiver) >/dev/null 2>&1 </dev/null &")
        try hosts.startDaemon(1)
        try hosts.waitFor(1, "curl -fs 127.0.0.1:8065 && conclave swarm init")
        let block = #"```\nConclave on host1: this is a test, and problems will be reported here\n```"#
        let bodies = [
            "services/T1/B1/s3cret": #"{"text":"\#(block)","parse":"none","unfurl_links":false}"#,
            "chat/hooks/s3cret": #"{"text":"\#(block)"}"#,
            "api/webhooks/1/s3cret": #"{"content":"\#(block)","allowed_mentions":{"parse":[]}}"#,
            "s3cret?auth=a/hooks/b": "Conclave on host1: this is a test, and problems will be reported here",
        ]
        for (path, body) in bodies {
            // As Windows saves it.
            try hosts.must(
                1, "conclave notify set - && conclave notify test", input: "\u{feff}http://127.0.0.1:8065/\(path) \r\n")
            let last = try hosts.must(1, "tail -n 1 received")
            let note = try #require(try JSONSerialization.jsonObject(with: Data(last.utf8)) as? [String: Any])
            #expect(note["path"] as? String == "/\(path)" && note["body"] as? String == body)
        }
        let secret = "conclave-notify-url"
        for (line, reason) in [
            ("conclave notify set http://127.0.0.1/s3cret", "can't be an argument"),
            ("echo '\"http://127.0.0.1/s3cret\"' | conclave notify set -", "is not one URL"),
            ("conclave notify set --hook ../s", "../s"),
            ("conclave service create --name s --secret \(secret) --process true", "can't be given"),
            ("conclave grant create --all-nodes --secret \(secret) g", "can't be given"),
            ("conclave secret create --driver vault --seed token=\(secret) v", "can't be given"),
            ("conclave secret update --driver vault \(secret)", "is reserved"),
            (
                "echo http://127.0.0.1:1/s3cret/manager | conclave notify set --heartbeat - && conclave notify test",
                "check the URL, and that every manager can reach it"
            ),
        ] {
            let end = try hosts.run(1, line)
            #expect(end.code != 0 && end.all.contains(reason) && !end.all.contains("s3cret"), "\(line): \(end.all)")
        }
        try hosts.must(
            1,
            "conclave status --production | grep 'Notification: *ok' && ! grep -r s3cret conclaved.log /var/lib/conclave"
        )
    }

    private func hostWithReceiver() throws -> WholeHosts {
        let hosts = try WholeHosts(1)
        do {
            let receiver = "python3 -B \(Repository.root.path)/Tests/Hosts/receiver.py 8065 received"
            try hosts.must(1, "\(receiver) >/dev/null 2>&1 </dev/null &")
            try hosts.startDaemon(1)
            try hosts.waitFor(1, "curl -fs 127.0.0.1:8065 && conclave swarm init")
        } catch {
            hosts.tearDown()
            throw error
        }
        return hosts
    }

    @Test func `an unknown URL's format is asked for on a terminal and noted elsewhere, and can be plain JSON`() throws
    {
        let hosts = try hostWithReceiver()
        defer { hosts.tearDown() }
        try hosts.must(1, "echo http://127.0.0.1:8065/flow/s3cret >url; echo http://127.0.0.1:8065/hooks/s3cret >known")
        func set(_ file: String, typing keys: String) throws -> String {
            try hosts.run(1, "script -qec 'conclave notify set \(file)' /dev/null", input: keys).all
        }
        #expect(try set("url", typing: "\r").contains("no format was chosen"))
        #expect(try !hosts.must(1, "conclave notify ls").contains("messages"))
        let asked = try set("url", typing: "teams\rjson\r")
        #expect(asked.components(separatedBy: "Which does it take").count == 3 && !asked.contains("s3cret"), "\(asked)")
        #expect(try hosts.must(1, "conclave notify test").contains("in the format json"))
        let last = try hosts.must(1, "tail -n 1 received")
        let note = try #require(try JSONSerialization.jsonObject(with: Data(last.utf8)) as? [String: Any])
        let body = Data(try #require(note["body"] as? String).utf8)
        let message = try #require(try JSONSerialization.jsonObject(with: body) as? [String: Any])
        #expect(Set(message.keys) == ["Cluster", "Sender", "Test", "Critical", "Text", "Began", "Ended"])
        #expect(try !set("known", typing: "").contains("format"))
        let scripted = try hosts.must(1, "conclave notify set url 2>&1 && conclave notify test")
        #expect(scripted.contains("note: the URL does not show its format") && scripted.contains("in the format ntfy"))
    }

    @Test func `a heartbeat counts only if the monitor has taken it, by POST or else by GET`() throws {
        let hosts = try hostWithReceiver()
        defer { hosts.tearDown() }
        for (path, method, code) in [
            ("ping", "POST", 0), ("get-only", "GET", 0), ("page", "POST", 0), ("no-check", "POST", 1),
        ] {
            let end = try hosts.run(
                1, "conclave notify set --heartbeat - && conclave notify test", input: "http://127.0.0.1:8065/\(path)")
            #expect(end.code == code && end.all.contains("has no such check") == (code == 1), "\(path): \(end.all)")
            #expect(try hosts.must(1, "grep /\(path) received").contains(#""method": "GET""#) == (method == "GET"))
        }
        let checklist = "conclave status --production | grep Heartbeat"
        #expect(try hosts.must(1, checklist).contains("MISSING"))
        let replaced = try hosts.must(
            1, "conclave notify set --heartbeat - && \(checklist)", input: "http://127.0.0.1:8065/a")
        #expect(replaced.contains("ok"))
    }

    @Test func `a message goes through the daemon's proxy`() throws {
        let hosts = try WholeHosts(1)
        defer { hosts.tearDown() }
        try hosts.must(
            1, "python3 -B \(Repository.root.path)/Tests/Hosts/receiver.py 3128 received >/dev/null 2>&1 </dev/null &")
        try hosts.must(1, "http_proxy=http://127.0.0.1:3128 conclaved >conclaved.log 2>&1 </dev/null &")
        try hosts.waitFor(1, "curl -fs 127.0.0.1:3128 && conclave swarm init")
        try hosts.must(1, "conclave notify set - && conclave notify test", input: "http://chat.invalid/hooks/1")
        #expect(try hosts.must(1, "tail -n 1 received").contains(#""path": "http://chat.invalid/hooks/1""#))
    }

    @Test(.enabled(if: FetchedProgram.ntfy != nil, "ntfy comes by micromamba"))
    func `a real ntfy server takes the message as it is`() throws {
        let hosts = try WholeHosts(1)
        defer { hosts.tearDown() }
        try hosts.must(1, "\(try #require(FetchedProgram.ntfy)) serve -l 127.0.0.1:8065 >/dev/null 2>&1 </dev/null &")
        try hosts.startDaemon(1)
        try hosts.waitFor(1, "curl -fs 127.0.0.1:8065/v1/health && conclave swarm init")
        try hosts.must(1, "conclave notify set - && conclave notify test", input: "http://127.0.0.1:8065/alerts")
        let topic = try hosts.must(1, "curl -fs '127.0.0.1:8065/alerts/json?poll=1'")
        #expect(topic.contains(#""message":"Conclave on host1: this is a test, and problems will be reported here""#))
    }

    @Test func `a revocation outdates the backup, and each restore asks about what it brings back`() throws {
        let hosts = try WholeHosts(1)
        defer { hosts.tearDown() }
        try hosts.startDaemon(1)
        try hosts.must(1, "conclave swarm init")
        func problems(after line: String) throws -> [String] {
            try hosts.must(1, "(\(line)) >/dev/null && conclave problem ls --format '{{.State}} {{.Code}} {{.Object}}'")
                .split(separator: "\n").filter { $0.hasPrefix("open") }.map { String($0.dropFirst(5)) }
        }
        let backUp = "conclave backup create --force backup 2>&1"
        let restore = "conclave swarm leave --force && conclave backup restore --key key backup"
        try hosts.must(
            1,
            "conclave swarm recovery-key --save key && conclave authority create && echo 1 | conclave secret create p -"
        )
        #expect(
            try problems(
                after: "\(backUp) && echo 2 | conclave secret update p - && conclave swarm join-token --uses 1 worker")
                == [])
        #expect(try problems(after: "conclave swarm join-token --rotate manager") == ["backup-outdated cluster"])
        #expect(try problems(after: "\(backUp) && conclave authority rotate") == ["backup-outdated cluster"])
        let revived = ["manager-token", "worker-token", "authority-root", "other-secrets"].map {
            "credential-revived credential \($0)"
        }
        #expect(try problems(after: restore) == revived)
        let review =
            "conclave swarm join-token --rotate manager && conclave problem accept credential-revived worker-token"
            + " && conclave problem accept credential-revived other-secrets"
        #expect(try problems(after: "\(review) && conclave authority rotate && \(backUp)") == [])
        #expect(try problems(after: restore) == revived)
    }

    @Test func `a backup is due at once when the clock is set forward`() throws {
        let cluster = try TestCluster("forward")
        defer { cluster.tearDown() }
        let (clocks, folder) = (try ShiftedClocks(cluster), cluster.base.appending(path: "stored").path)
        try cluster.start("m1")
        let key = try cluster.must("m1", "backup", "keygen", cluster.base.appending(path: "key").path)
        cluster.stop("m1")
        try cluster.start("m1", ["--backup-dir", folder, "--backup-key", key])
        try cluster.form(managers: ["m1"])
        for count in [1, 2] {
            try cluster.waitUntil("there are \(count) backups") {
                (try? FileManager.default.contentsOfDirectory(atPath: folder))?.count { $0.hasSuffix(".backup") }
                    == count
            }
            try clocks.advance(days: 2)
        }
    }

    @Test func `a certificate from a clock that was ahead is issued anew, and its expiry shows without a quorum`()
        throws
    {
        let cluster = try TestCluster("future")
        defer { cluster.tearDown() }
        let clocks = try ShiftedClocks(cluster)
        try cluster.form(managers: ["m1"])
        try cluster.must("m1", "authority", "create")
        try cluster.must(
            "m1", "secret", "create", "--driver", "conclave-certificate", "--driver-opt", "service=api", "--driver-opt",
            "lifetime=96h", "--with", "certificate=api.crt", "api.key")
        try cluster.must(
            "m1", "service", "create", "--name", "api", "--replicas", "0", "--secret", "api.crt", "--process", "true")
        for (days, version) in [(3, "2"), (-3, "3")] as [(Int64, String)] {
            try clocks.advance(days: days)
            try cluster.waitUntil("version \(version) is issued") {
                try cluster.must("m1", "secret", "inspect", "-f", "{{.CurrentVersion}}", "api.crt") == version
            }
        }
        try cluster.join("m2", as: "manager", through: "m1")
        try cluster.waitVoters(["m1", "m2"])
        cluster.kill("m2")
        try cluster.waitUntil("there is no leader") { try cluster.conclave("m1", "status").code == 6 }
        try clocks.advance(days: 5)
        #expect(try cluster.conclave("m1", "status").output.contains("secret api.crt expired on"))
    }
}
