import DaemonTools
import Foundation
import TestSupport
import TestTraits
import Testing

/// `conclave dev` and `conclave run`.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "mounts need root"))
struct LaptopTests {
    private let program = productsFolder.path + "/conclave"

    @Test func `dev runs a node whose tasks end with it, and whose secrets outlive it`() throws {
        let cluster = try TestCluster("dev")
        defer { cluster.tearDown() }
        func withNode(_ options: [String], _ body: () throws -> Void) throws {
            let dev = try Running(
                "/usr/bin/nohup", [program, "dev", "--dir", cluster.folder("dev").path] + options,
                environment: DaemonLauncher.withoutNetworking)
            defer {
                kill(dev.pid, SIGINT)
                #expect(dev.wait().code == 0)
            }
            try cluster.waitUntil("the node is ready") {
                dev.output.contains("CONCLAVE_HOST=unix://\(cluster.socket("dev"))")
            }
            // Under nohup, a closed terminal neither stops nor erases the node.
            kill(dev.pid, SIGHUP)
            try body()
            try cluster.waitUntil("the task reads its secret") {
                try cluster.conclave("dev", "exec", "web.1", "cat", "/run/secrets/db").output == "s3"
            }
        }
        try withNode([]) {
            try cluster.must("dev", "secret", "create", "db", "-", input: "s3")
            try cluster.must(
                "dev", "service", "create", "-d", "--name", "web", "--secret", "db", "--process", "--", "sleep", "1000")
            #expect(try run(program, ["dev", "--dir", cluster.folder("dev").path]).code == 5)
        }
        try cluster.waitUntil("no task is left") { cluster.sandboxes().isEmpty }
        try withNode(["--rm"]) {}
        #expect(cluster.stateFiles("dev") == ["LOCK"])
    }

    @Test func `dev refuses a directory that another user could change, or that holds other files`() throws {
        let cluster = try TestCluster("foreign")
        defer { cluster.tearDown() }
        try cluster.shell(
            "mkdir -p theirs/below open used/state; chown 1234 theirs; chmod 1777 open; ln -s theirs link"
                + "; mkdir empty; ln -s empty lure; chown -h 1234 lure")
        let codes = try ["theirs", "theirs/below", "link", "lure", "open", "used"].map {
            try run("/usr/bin/timeout", ["\(scaled(20))", program, "dev", "--dir", cluster.folder($0).path]).code
        }
        #expect(codes == [4, 4, 4, 4, 4, 5])
    }

    @Test(arguments: [0, 1234])
    func `run gives its program a task's files, and nobody else`(user: Int) throws {
        let cluster = try TestCluster("run")
        defer { cluster.tearDown() }
        // The build may lie in a folder that only root can enter.
        try cluster.shell("cp \(program) .; printf c >config; chmod -R a+rX .")
        let script = """
            cat /run/secrets/db /run/configs/c; stat -Lc ' %a %u' /run/secrets/db; readlink /run/secrets/db; grep -cE ' /run/secrets (ramfs|.*noswap)' /proc/mounts
            touch /run/secrets/x 2>/dev/null || echo read-only; grep -c /run/secrets /proc/$PPID/mounts; exit 42
            """
        let words = ["run", "--secret", "db=-", "--config", "c=\(cluster.base.path)/config", "--", "sh", "-c", script]
        let ran = try run(
            "/usr/bin/setpriv",
            ["--reuid=\(user)", "--regid=\(user)", "--clear-groups", cluster.base.path + "/conclave"] + words,
            input: Data("s3".utf8))
        #expect(ran.code == 42 && ran.lines == ["s3c 400 \(user)", "..data/db", "1", "read-only", "0"], "\(ran.all)")
    }

    @Test func `run tells its own failures from the program's, and never repeats a value that was given as a file`()
        throws
    {
        let careless = try run(program, ["run", "--secret", "db=hunter2", "true"])
        #expect(careless.code == 2 && !careless.errors.contains("hunter2"))
        #expect(try run(program, ["run", "--secret", "../x=/etc/passwd", "true"]).code == 2)
        #expect(try run(program, ["run", "--secret", "db=/dev/null", "true"]).code == 125)
        #expect(try run(program, ["run", "--secret", "db=/etc/passwd", "nonesuch"]).code == 127)
        #expect(
            try run(
                program,
                ["run", "--secret", "a=/etc/passwd", program, "run", "--secret", "b=/etc/passwd", "ls", "/run/secrets"]
            ).output == "b\n")
    }
}
