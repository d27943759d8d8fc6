import Glibc
import Meanings
import Model
import Platform
import Testing
import Wire

@testable import ProcessRunning
@testable import TaskHelper

/// The settings that a host program can and can't have besides its files.
@Suite(.enabled(if: canSandbox, "sandboxes need root and bubblewrap")) struct SurroundingsTests {
    private func bind(_ source: String, _ target: String, readOnly: Bool = true) -> Mount {
        Mount {
            $0.type = .bind
            $0.source = source
            $0.target = target
            $0.readOnly = readOnly
        }
    }

    @Test func `mounts, ulimits, groups and hosts entries are applied as requested, including for exec`() throws {
        let node = try TestNode()
        // The test's folder contains the daemon's folders, so only their siblings may be mounted.
        let beside = node.scratch.folder("beside", mode: 0o755)
        node.scratch.write("beside/shown", "from the host", mode: 0o644)
        let open = node.scratch.folder("open", mode: 0o777)
        let script = """
            cat /tmp/in/shown; echo; cp /tmp/in/shown /tmp/out/copy; touch /tmp/in/x 2>/dev/null || echo read-only
            df -k /tmp/memory | tail -n 1 | awk '{print $2}'; ulimit -Hn; ulimit -c; id -G; grep -c db.example /etc/hosts
            df -k /dev/shm | tail -n 1 | awk '{print $2}'; echo done; sleep 1000
            """
        var task = try node.launch(script)
        var memory = Mount()
        memory.type = .tmpfs
        memory.target = "/tmp/memory"
        memory.sizeBytes = 1 << 20
        var program = ProgramSpec()
        program.mounts = [bind(beside, "/tmp/in"), bind(open, "/tmp/out", readOnly: false), memory]
        program.hosts = ["10.9.8.7 db.example"]
        program.shmBytes = 3 << 20
        for (name, soft, hard) in [("nofile", Int64(100), Int64(200)), ("core", 0, 0)] {
            let limit = Ulimit {
                $0.name = name
                $0.soft = soft
                $0.hard = hard
            }
            program.ulimits.append(limit)
        }
        task.spec.program = program
        task.groups = [4242, 4343]
        try node.start(task)
        node.waitLog(task, "done")
        #expect(
            node.log(task)
                == "from the host\nread-only\n1024\n200\n0\n\(task.gid) 4242 4343\n1\n3072\ndone\n", "\(node.log(task))"
        )
        #expect(text("\(open)/copy") == "from the host")
        #expect(node.exec(task, ExecLaunch("id -G")).output == "\(task.gid) 4242 4343\n")
        #expect(node.exec(task, ExecLaunch("ulimit -Hn")).output == "200\n")
        node.replaceAgent()
        node.adopt(task)
        node.wait { node.isRunning(task) }
        #expect(node.exec(task, ExecLaunch("id -G")).output == "\(task.gid) 4242 4343\n")
        node.runner.killTask(task.task)
        _ = node.end(task)
        #expect(node.finish(task) == [])
    }

    @Test func `no mount shows a daemon's own directories, by whatever path`() throws {
        let node = try TestNode()
        let link = "\(node.scratch.path)/link"
        #expect(unsafe symlink(node.state, link) == 0)
        for source in [node.state, "\(node.state)/tasks", node.scratch.path, "/var", "/", link] {
            var task = try node.launch("true")
            task.spec.program = ProgramSpec { $0.mounts = [bind(source, "/tmp/in")] }
            #expect(throws: SystemError.self, "\(source)") { try node.start(task) }
            #expect(node.finish(task) == [])
        }
    }

    /// Runs `script` with `mounts`, and returns its output or why it did not start.
    private func outcome(_ mounts: [Mount], _ script: String = "echo ran", on node: TestNode) throws -> String {
        var task = try node.launch(script)
        task.spec.program = ProgramSpec()
        task.spec.program?.mounts = mounts
        defer { #expect(node.finish(task) == []) }
        do { try node.start(task) } catch { return "\(error)" }
        if case .failed(let reason) = node.end(task) { return reason.revealed }
        return node.log(task)
    }

    private func link(_ path: String, to target: String) { #expect(unsafe symlink(target, path) == 0) }

    @Test func `no path spelling or link puts a mount over the sandbox's reserved paths`() throws {
        let node = try TestNode()
        let shared = node.scratch.folder("shared", mode: 0o777)
        link("\(shared)/up", to: "..")
        link("\(shared)/out", to: "/oldroot\(shared)")
        link("\(node.scratch.path)/top", to: "/")
        let spellings = ["//proc", "/./proc", "//proc/.", "/tmp/../proc", "/proc\0x", "/dev/\u{301}", "/.", "/run"]
        for target in spellings + ["\(node.scratch.path)/top/proc", "\(shared)/up"] {
            #expect(try outcome([bind(shared, target)], on: node).contains("nothing can be mounted"), "\(target)")
        }
        for target in ["/mnt/up", "/mnt/up/proc", "/mnt/out/made"] {
            let said = try outcome([bind(shared, "/mnt"), bind(shared, target)], on: node)
            #expect(said == "cannot mount at \(target): the path has a link in it")
        }
        #expect(!exists("\(shared)/made"))
    }

    @Test func `a mount point is made on the host only where the task's user could make it`() throws {
        let node = try TestNode()
        for (name, mode) in [("open", mode_t(0o777)), ("closed", 0o775)] {
            let folder = node.scratch.folder(name, mode: mode)
            let mounts = [bind(folder, "/mnt", readOnly: false), bind("/etc/passwd", "/mnt/a/b")]
            let said = try outcome(mounts, "head -c 4 /mnt/a/b", on: node)
            #expect(said == (name == "open" ? "root" : "cannot mount at /mnt/a/b: Permission denied"))
            #expect(exists("\(folder)/a") == (name == "open"))
        }
    }

    @Test func `an outer mount that is named later does not hide a read-only one inside it`() throws {
        let node = try TestNode()
        let (outer, inner) = (node.scratch.folder("out", mode: 0o777), node.scratch.folder("out/conf", mode: 0o777))
        let said = try outcome(
            [bind(inner, "/mnt/conf"), bind(outer, "/mnt", readOnly: false)], "touch /mnt/a /mnt/conf/b", on: node)
        #expect(exists("\(outer)/a") && !exists("\(inner)/b"), "\(said)")
    }

    @Test func `a mount follows only links that root alone can change`() throws {
        let node = try TestNode()
        let data = node.scratch.folder("data", mode: 0o755)
        node.scratch.write("data/file", "shown", mode: 0o644)
        let folders: [(String, mode_t)] = [("own", 0o755), ("open", 0o777), ("open/in", 0o755), ("sticky", 0o1777)]
        for (name, mode) in folders {
            let source = "\(node.scratch.folder(name, mode: mode))/link"
            link(source, to: name == "own" ? "../data" : data)
            let said = try outcome([bind(source, "/var/run/in")], "cat /run/in/file", on: node)
            #expect(said.contains(name == "own" ? "shown" : "is a link that users"), "\(name)")
        }
    }

    @Test func `a source that becomes a link after the daemon's check is not mounted`() throws {
        let node = try TestNode()
        let source = "\(node.scratch.path)/swapped"
        link(source, to: node.state)
        var sandbox = Sandbox(statusDescriptor: 3, helperDescriptor: 4)
        sandbox.mounts = [bind("\(source)/tasks", "/mnt")]
        let report = try node.host.processes.openFile("\(node.scratch.path)/report", append: true)
        var request = SpawnRequest(
            program: try Helper.path(on: node.host),
            arguments: ["helper", "start"] + sandbox.sourceOptions + ["--", "/bin/true", "true"], environment: [])
        request.descriptors = [(child: 2, ours: report)]
        let helper = try node.host.processes.spawn(request)
        var hasEnded = false
        helper.onExit { _ in hasEnded = true }
        withExtendedLifetime(helper) { node.wait { hasEnded } }
        #expect(text("\(node.scratch.path)/report")?.contains("the path has a link in it") == true)
    }

    @Test func `a feature that the sandbox does not support is refused by name`() throws {
        let rules = ProcessRules(masks: [])
        func refusal(_ change: (inout TaskSpec, inout ProgramSpec) -> Void) -> String {
            var spec = TaskSpec()
            var program = ProgramSpec()
            change(&spec, &program)
            spec.program = program
            do throws(SystemError) {
                try rules.checkSpec(spec)
                return ""
            } catch {
                return error.detail
            }
        }
        #expect(refusal { $1.terminal = true }.contains("terminal"))
        #expect(refusal { $1.openInput = true }.contains("standard input"))
        #expect(refusal { $1.usesInit = false }.contains("process 1"))
        #expect(refusal { $1.capabilitiesAdded = ["CAP_NET_ADMIN"] }.contains("capability"))
        for target in ["/", "relative", "/proc/x", "/run/secrets", "/run/secrets/db", "/dev"] {
            #expect(refusal { $1.mounts = [self.bind("/etc", target)] }.contains("nothing can be mounted"), "\(target)")
        }
        #expect(refusal { $1.mounts = [self.bind("/nowhere", "/tmp/x")] }.contains("/nowhere does not exist"))
        var volume = Mount()
        volume.type = .volume
        volume.target = "/tmp/x"
        #expect(refusal { $1.mounts = [volume] }.contains("volume"))
        #expect(
            refusal { _, program in
                program.usesInit = true
                program.readOnly = true
                program.capabilitiesDropped = ["ALL"]
            } == "")
    }
}
