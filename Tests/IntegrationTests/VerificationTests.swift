import Foundation
import TestTraits
import Testing

/// One daemon that runs programs of the host, in sandboxes or, with the host's `/usr`, in an engine's containers.
private struct VerifyingHost {
    let engine: RealEngine?
    let cluster: TestCluster

    init(_ kind: String) throws {
        cluster = try TestCluster("verify")
        engine = kind == "process" ? nil : try RealEngine(kind)
    }

    func setUp() throws {
        try cluster.start("m1", ["--engine", engine?.address ?? "none"])
        try cluster.form(managers: ["m1"])
        if engine != nil { try cluster.waitEngines("m1", ["m1"]) }
    }

    func tearDown() {
        cluster.tearDown()
        engine?.stop()
    }

    func create(_ name: String, _ flags: [String], _ command: [String]) throws {
        let libraries = ["/usr", "/lib", "/lib64"].filter(FileManager.default.fileExists)
            .map { "--mount=type=bind,source=\($0 == "/usr" ? "" : "/usr")\($0),target=\($0),readonly" }
        let container = libraries + ["--network=host", "--user=app", "centos"]
        let usual = ["service", "create", "--name=\(name)", "--stop-grace-period=0s", "--update-monitor=1ms"]
        try cluster.must("m1", arguments: usual + flags + (engine == nil ? ["--process", "--"] : container) + command)
    }

    /// Runs `conclave secret`; the words have no blanks.
    func secret(_ line: String, input: String? = nil) throws -> Finished {
        let words = line.replacing("@", with: cluster.base.path + "/").components(separatedBy: " ")
        return try cluster.conclave("m1", arguments: ["secret"] + words, input: input.map { Data($0.utf8) })
    }

    func pids(_ service: String) throws -> String {
        try cluster.must("m1", "service", "ps", "--format={{.Pid}}", service)
    }

    /// Whether clients of `address` come to be shown only the certificate with this serial number.
    func serves(_ serial: Int, at address: String) throws -> Bool {
        let client =
            "openssl s_client -no-CAfile -no-CAstore -connect \(address) </dev/null | openssl x509 -noout -serial"
        return try eventually(within: 30) {
            try run("/bin/sh", ["-c", "for _ in 1 2 3; do \(client); done"]).lines
                == Array(repeating: "serial=0\(serial)", count: 3)
        }
    }

    /// A configuration of `Tools/Demos/Rotation`, with the server at `address`. Returns its path.
    func configuration(_ name: String, at address: String) throws -> String {
        let source = URL(filePath: #filePath).appending(path: "../../../Tools/Demos/Rotation/\(name)").standardized
        let path = cluster.base.appending(path: name).path
        try String(contentsOf: source, encoding: .utf8).replacing("127.0.0.1:17443", with: address)
            .write(toFile: path, atomically: true, encoding: .utf8)
        try cluster.shell("chmod 644 \(name)")
        return path
    }
}

/// `verify` and signals, with programs that know nothing of Conclave.
@Suite(
    .ownProcess, .serialized,
    .enabled(
        if: RealEngine.canRun && ["/usr/sbin/nginx", "/usr/sbin/haproxy"].allSatisfy(FileManager.default.fileExists),
        "needs root, the engines, nginx and haproxy"))
struct VerificationTests {
    @Test(arguments: ["process"] + RealEngine.kinds)
    func `unchanged programs refuse bad values and take good ones`(_ kind: String) throws {
        let host = try VerifyingHost(kind)
        defer { host.tearDown() }
        try host.setUp()
        try checkGrep(host)
        try checkSignals(host)
        try host.cluster.shell(
            """
            for n in 1 2 3; do
                openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 -subj /CN=localhost \
                    -set_serial $n -out $n.crt -keyout $n.key
            done
            echo garbage >garbage.crt; head -c 300 3.crt >cut.crt
            """)
        let (front, proxy) = (host.cluster.address("nginx"), host.cluster.address("haproxy"))
        let mount = "--mount=type=bind,source=\(try host.configuration("nginx.conf", at: front))"
        try checkServer(
            "nginx", at: front, host,
            ["\(mount),target=/etc/nginx/nginx.conf,readonly", "--verify=nginx -t", "--on-change=signal:HUP"], ["nginx"]
        )
        try host.cluster.must("m1", "config", "create", "cfg", try host.configuration("haproxy.cfg", at: proxy))
        let file = "/run/configs/haproxy.cfg"
        try checkServer(
            "haproxy", at: proxy, host,
            ["--config=source=cfg,target=\(file)", "--verify=haproxy -c -f \(file)", "--on-change=signal:USR2"],
            ["haproxy", "-W", "-db", "-f", file])
    }

    private func checkGrep(_ host: VerifyingHost) throws {
        // The task starts with a bad value, which must not keep a good one out.
        #expect(try host.secret("create f -", input: "bad").code == 0)
        let path = host.engine == nil ? "/run/secrets/f" : "/etc/f"
        try host.create("grep", ["--secret=source=f,target=\(path),verify=grep -q ^key- \(path)"], ["sleep", "1000"])
        for (value, code, held) in [("key-1", Int32(0), "key-1"), ("oops", 11, "key-1"), ("key-3", 0, "key-3")] {
            let update = try host.secret("update --wait --monitor=0s f -", input: value)
            #expect(update.code == code, "\(update.all)")
            #expect(try host.cluster.must("m1", "exec", "grep.1", "cat", path) == held)
        }
    }

    private func checkSignals(_ host: VerifyingHost) throws {
        let server = "trap 'echo reloaded' HUP; while :; do sleep 0.1; done"
        func update(_ name: String, timeout: String, _ script: String) throws -> Finished {
            try #require(try host.secret("create \(name) -", input: "one").code == 0)
            let flags = ["--secret=\(name)", "--on-change=signal:HUP", "--reaction-timeout=\(timeout)"]
            try host.create(name, flags, ["sh", "-c", script])
            let before = try host.pids(name)
            let update = try host.secret("update --wait --monitor=0s \(name) -", input: "two")
            #expect(try host.pids(name) == before)
            return update
        }
        let late = try update("late", timeout: "60s", "sleep 2; \(server)")
        #expect(late.code == 0, "\(late.all)")
        #expect(try eventually { try host.cluster.must("m1", "logs", "--raw", "late").contains("reloaded") })
        // An entry point that lacks `exec`.
        let deaf = try update("deaf", timeout: "1ms", "sh -c \"\(server)\"; echo end")
        #expect(deaf.code == 11 && deaf.errors.contains("no handler for signal 1"), "\(deaf.all)")
    }

    private func checkServer(
        _ name: String, at address: String, _ host: VerifyingHost, _ flags: [String], _ command: [String]
    ) throws {
        for kind in ["crt", "key"] { try #require(try host.secret("create \(name).\(kind) @1.\(kind)").code == 0) }
        let secrets = ["crt", "key"].map { "--secret=source=\(name).\($0),target=site.\($0)" }
        try host.create(name, secrets + ["--replicas=2"] + flags, command)
        try #require(try host.serves(1, at: address))
        let before = try host.pids(name)
        func rotate(to serial: Int) throws {
            try host.cluster.shell("echo 'secrets: {\(name).crt: \(serial).crt, \(name).key: \(serial).key}' >set.yaml")
            let update = try host.secret("update --wait --canary=1 --monitor=0s -f @set.yaml")
            #expect(update.code == 0, "\(update.all)")
            #expect(try host.serves(serial, at: address))
        }
        try rotate(to: 2)
        for bad in ["crt @garbage.crt", "crt @cut.crt", "key @3.key"] {
            let update = try host.secret("update --wait --canary=1 \(name).\(bad)")
            #expect(update.code == 11 && update.errors.contains("verify failed: exit code 1"), "\(update.all)")
        }
        #expect(try host.serves(2, at: address))
        try rotate(to: 3)
        let back = try host.secret("rollback --set --wait --monitor=0s \(name).crt")
        #expect(back.code == 0, "\(back.all)")
        #expect(try host.serves(2, at: address))
        #expect(try host.pids(name) == before)
    }
}
