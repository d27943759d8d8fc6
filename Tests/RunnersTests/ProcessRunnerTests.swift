import Bytes
import Containers
import Glibc
import Meanings
import Model
import Platform
import TestSupport
import Testing

@testable import HostAccess
@testable import ProcessRunning

/// Real sandboxes, files and processes of this host.
@Suite(.enabled(if: canSandbox, "sandboxes need user 0 and /usr/bin/bwrap"), .serialized)
struct ProcessRunnerTests {
    @Test func `a task starts, writes to its log and ends with its code`() throws {
        let node = try TestNode()
        let task = try node.launch("echo $GREETING; hostname; cat /run/secrets/db; exit 5")
        try node.start(task)
        #expect(node.end(task) == .ended(code: 5, reason: ""))
        #expect(node.isRunning(task))
        #expect(node.log(task) == "good day\nweb-1\nhello")
        #expect(node.finish(task) == [])
    }

    @Test func `a monitor that ends before reporting its child leaves no child behind`() throws {
        let scratch = Scratch()
        let monitor = "\(scratch.path)/bwrap"
        try SmallFile.replace(monitor, Array("#!/bin/sh\nsleep 100 & printf $! >$0.child\n".utf8), mode: 0o700)
        let node = try TestNode(bubblewrap: monitor)
        let task = try node.launch("true")
        try node.start(task)
        #expect(node.end(task) == .failed(reason: "the sandbox could not be created"))
        let pid = try #require(text("\(scratch.path)/bwrap.child").flatMap { Int32($0) })
        let child = try? node.host.processes.adoptProcess(pid: pid, startTime: nil)
        var isGone = child == nil
        child?.onExit { _ in isGone = true }
        node.wait { isGone }
        #expect(node.finish(task) == [])
    }

    @Test(arguments: [2, 9])
    func `a sandbox is retried a few times when a host mount vanishes meanwhile`(failures: Int) throws {
        let scratch = Scratch()
        let script = """
            #!/bin/sh
            echo >>\(scratch.path)/tries
            [ $(wc -l <\(scratch.path)/tries) -gt \(failures) ] && exec bwrap "$@"
            echo "bwrap: Can't bind mount / on /: Unable to apply mount flags: remount: No such file or directory" >&2
            exit 1
            """
        try SmallFile.replace("\(scratch.path)/bwrap", Array(script.utf8), mode: 0o700)
        let node = try TestNode(bubblewrap: "\(scratch.path)/bwrap")
        let task = try node.launch("exit 7")
        try node.start(task)
        #expect((node.end(task) == .ended(code: 7, reason: "")) == (failures == 2))
        #expect(text("\(scratch.path)/tries")?.utf8.count == (failures == 2 ? 3 : 5))
        #expect(node.finish(task) == [])
    }

    @Test func `a program that is missing or not executable fails with the reason`() throws {
        let node = try TestNode()
        for (program, reason) in [("nonesuch", "not found"), ("/etc/passwd", "cannot be executed")] {
            var task = try node.launch("")
            task.arguments = [program]
            try node.start(task)
            guard case .failed(let text) = node.end(task) else {
                Issue.record("\(program) ran")
                continue
            }
            #expect(text.revealed.contains(reason))
            #expect(node.finish(task) == [])
        }
    }

    @Test func `a task has its user, no extra group, no capability and no way to gain one`() throws {
        let node = try TestNode()
        let task = try node.launch(
            "grep -E '^(Uid|Gid|Groups|Cap|NoNewPrivs|SigBlk|SigIgn)' /proc/self/status; ls /proc/self/fd")
        try node.start(task)
        #expect(node.end(task) == .ended(code: 0, reason: ""))
        let lines = node.log(task).split(separator: "\n").map { $0.split(whereSeparator: \.isWhitespace) }
        func line(_ name: String) -> [Substring] { lines.first { $0.first.map { $0 == name + ":" } ?? false } ?? [] }
        #expect(line("Uid").dropFirst().allSatisfy { $0 == "200007" } && line("Uid").count == 5)
        #expect(line("Gid").dropFirst().allSatisfy { $0 == "200007" } && line("Gid").count == 5)
        #expect(line("Groups").count == 1)
        for name in ["CapInh", "CapPrm", "CapEff", "CapBnd", "CapAmb", "SigBlk", "SigIgn"] {
            #expect(line(name).dropFirst() == ["0000000000000000"], "\(name)")
        }
        #expect(line("NoNewPrivs").dropFirst() == ["1"])
        // The fourth descriptor is the folder that `ls` reads.
        #expect(lines.suffix(4).map { $0.joined() } == ["0", "1", "2", "3"])
        #expect(node.finish(task) == [])
    }

    @Test func `queued tasks all start in turn, except one that is stopped while it waits`() throws {
        let node = try TestNode()
        let tasks = try (0..<9).map { _ in try node.launch("echo ran") }
        for task in tasks { try node.prepare(task) }
        for task in tasks { node.begin(task) }
        node.runner.stopTask(tasks[8].task, grace: .zero)
        for task in tasks.dropLast() {
            #expect(node.end(task) == .ended(code: 0, reason: ""))
            #expect(node.log(task) == "ran\n")
        }
        #expect(node.end(tasks[8]) == .failed(reason: "the task was stopped before it started"))
        #expect(node.log(tasks[8]) == "")
        for task in tasks { #expect(node.finish(task) == []) }
    }

    @Test func `a task that is stopped gets its stop signal first`() throws {
        let node = try TestNode()
        let task = try node.launch("trap 'exit 42' TERM; echo ready; while :; do sleep 0.05; done")
        try node.start(task)
        node.waitLog(task, "ready")
        node.runner.stopTask(task.task, grace: scaled(.seconds(60)))
        #expect(node.end(task) == .ended(code: 42, reason: ""))
        #expect(node.finish(task) == [])
    }

    @Test func `a task that ignores its stop signal is killed after the grace period`() throws {
        let node = try TestNode()
        let task = try node.launch("trap '' TERM; echo ready; while :; do sleep 0.05; done")
        try node.start(task)
        node.waitLog(task, "ready")
        node.runner.stopTask(task.task, grace: .milliseconds(50))
        #expect(node.end(task) == .ended(code: 137, reason: ""))
        #expect(node.finish(task) == [])
    }

    @Test func `a new value is read by the same process`() throws {
        let node = try TestNode()
        let task = try node.launch("echo $$; until grep -q new /run/secrets/db; do :; done; echo $$ saw it")
        try node.start(task)
        node.wait { node.isRunning(task) }
        try node.give("new", to: task)
        #expect(node.end(task) == .ended(code: 0, reason: ""))
        let lines = node.log(task).split(separator: "\n")
        #expect(lines.count == 2 && lines[1] == "\(lines[0]) saw it")
        #expect(node.finish(task) == [])
    }

    @Test(arguments: [200_007, 0] as [UInt32])
    func `a task sees no files of a daemon or of another task`(uid: UInt32) throws {
        let node = try TestNode(allowsRoot: true)
        node.scratch.write("state/keyring", "a private key", mode: 0o644)
        let other = node.scratch.folder("other-daemon", mode: 0o755)
        node.scratch.write("other-daemon/keyring", "another key", mode: 0o644)
        try node.runner.options.registry.announce("other", [other])
        let neighbour = try node.launch("echo up; exec sleep 600", value: "not yours")
        try node.start(neighbour)
        node.waitLog(neighbour, "up")
        let task = try node.launch(
            """
            id -u
            cat \(node.state)/keyring \(other)/keyring \(neighbour.secretsDirectory!)/db
            ls -A \(node.state) \(other) \(node.scratch.path)/run
            ls -A /run /proc/1/root/run
            grep -c \(neighbour.task) /proc/self/mountinfo
            touch /etc/x /run/secrets/x
            umount /run/secrets
            ls -d /proc/[0-9]* | wc -l
            """, uid: uid)
        try node.start(task)
        _ = node.end(task)
        let log = node.log(task)
        #expect(log.hasPrefix("\(uid)\n"))
        for word in ["a private key", "another key", "not yours", "keyring\n", "control.sock"] where word != "keyring\n"
        {
            #expect(!log.contains(word), "\(log)")
        }
        // The mount of the neighbour is absent, not only covered.
        #expect(log.contains("\n0\n"), "\(log)")
        #expect(log.contains("Read-only file system"))
        // Process 1, the shell, and its pipeline.
        #expect(Int(log.split(separator: "\n").last ?? "").map { $0 <= 5 } == true, "\(log)")
        node.runner.killTask(neighbour.task)
        #expect(node.end(neighbour) == .ended(code: 137, reason: ""))
        #expect(node.finish(task) == [] && node.finish(neighbour) == [])
    }

    @Test func `user 0 is refused unless the node allows it`() throws {
        let node = try TestNode()
        let task = try node.launch("true", uid: 0)
        #expect(throws: SystemError.self) { try node.start(task) }
        #expect(node.finish(task) == [])
    }

    @Test func `a limit that cannot be enforced is refused`() throws {
        let node = try TestNode(cgroups: NoCgroups())
        var task = try node.launch("true")
        task.limits.memoryBytes = 16 << 20
        #expect(throws: SystemError.self) { try node.start(task) }
        #expect(node.finish(task) == [])
    }

    // MARK: - Exec

    @Test func `exec runs inside the task as its user, with its output and code`() throws {
        let node = try TestNode()
        let task = try node.launch("echo ready; exec sleep 600")
        try node.start(task)
        node.waitLog(task, "ready")
        let ran = node.exec(
            task, ExecLaunch("id -u; hostname; cat /run/secrets/db; grep CapBnd /proc/self/status >&2; exit 7"))
        #expect(ran.end == .ended(code: 7))
        #expect(ran.output == "200007\nweb-1\nhello")
        #expect(ran.errors.hasSuffix("0000000000000000\n"))
        // Neither a silent nor a talkative child holds up the end, and a slow reader loses nothing.
        let parent = node.exec(task, ExecLaunch("sleep 600 & yes >&2 & seq 5000; exit 7")) { session in
            session.pauseOutput()
            node.host.time.after(.seconds(1)) { session.resumeOutput() }
        }
        #expect(parent.end == .ended(code: 7) && parent.output.split(separator: "\n").count == 5000)
        var input = ExecLaunch("cat")
        input.wantsInput = true
        let echoed = node.exec(task, input) {
            $0.writeInput(Bytes(utf8: "through the pipe"))
            $0.endInput()
        }
        #expect(echoed.end == .ended(code: 0) && echoed.output == "through the pipe")
        for (program, code) in [("nonesuch", 127 as Int32), ("/etc/passwd", 126)] {
            var launch = ExecLaunch()
            launch.arguments = [program]
            guard case .failed(code, _) = node.exec(task, launch).end else {
                Issue.record("\(program) did not fail with \(code)")
                continue
            }
        }
        node.runner.killTask(task.task)
        _ = node.end(task)
        guard case .failed(125, _) = node.exec(task, ExecLaunch("true")).end else {
            Issue.record("a program ran in a task that has ended")
            return
        }
        #expect(node.finish(task) == [])
    }

    @Test func `exec with a terminal gets a sandbox terminal, its size, and signals`() throws {
        let node = try TestNode()
        let task = try node.launch("echo ready; exec sleep 600")
        try node.start(task)
        node.waitLog(task, "ready")
        var launch = ExecLaunch("tty; stty size; read line; stty size; echo got $line; exit 6")
        launch.terminal = WindowSize(rows: 30, columns: 90)
        launch.wantsInput = true
        let ran = node.exec(task, launch) {
            $0.resize(WindowSize(rows: 40, columns: 120))
            $0.writeInput(Bytes(utf8: "it\n"))
        }
        #expect(ran.end == .ended(code: 6))
        #expect(ran.output.contains("/dev/pts/"))
        #expect(ran.output.contains("40 120") && ran.output.contains("got it"))
        let killed = node.exec(task, ExecLaunch("exec sleep 600")) { $0.signal(SIGTERM) }
        #expect(killed.end == .ended(code: 143))
        let left = node.exec(task, ExecLaunch("exec sleep 600")) { $0.kill() }
        #expect(left.end == .ended(code: 137))
        // A kill also ends the program's children.
        #expect(node.exec(task, ExecLaunch("sleep 601; true")) { $0.kill() }.end == .ended(code: 137))
        let rest = node.exec(task, ExecLaunch("cat /proc/[0-9]*/cmdline | tr '\\0' ' '")).output
        #expect(rest.contains("sleep 600") && !rest.contains("sleep 601 "), "\(rest)")
        node.runner.killTask(task.task)
        _ = node.end(task)
        #expect(node.finish(task) == [])
    }

    @Test func `input larger than a terminal's buffer can be pasted`() throws {
        let node = try TestNode()
        let task = try node.launch("echo ready; exec sleep 600")
        try node.start(task)
        node.waitLog(task, "ready")
        var launch = ExecLaunch("stty -echo; echo begin; cat | tail -n 1")
        launch.terminal = WindowSize(rows: 30, columns: 90)
        launch.wantsInput = true
        let line = String(repeating: "x", count: 63) + "\n"
        let ran = node.exec(task, launch) {
            $0.writeInput(Bytes(utf8: String(repeating: line, count: 4096) + "last\n\u{4}"))
        }
        #expect(ran.end == .ended(code: 0) && ran.output.hasSuffix("last\r\n"), "\(ran.output.suffix(100))")
        node.runner.killTask(task.task)
        _ = node.end(task)
        #expect(node.finish(task) == [])
    }

    @Test func `a task can end while the terminal of an exec is not being read`() throws {
        let node = try TestNode()
        let task = try node.launch("until [ -e /tmp/full ]; do sleep 0.05; done; exit 4")
        try node.start(task)
        node.wait { node.isRunning(task) }
        var launch = ExecLaunch("while timeout 0.3 head -c 4096 /dev/zero; do :; done; touch /tmp/full; sleep 600")
        launch.terminal = WindowSize(rows: 30, columns: 90)
        _ = node.exec(task, launch) {
            $0.pauseOutput()
            #expect(node.end(task) == .ended(code: 4, reason: ""))
            $0.resumeOutput()
        }
        #expect(node.finish(task) == [])
    }

    // MARK: - The agent's end

    @Test func `a task outlives its agent, and the next one gets its code`() throws {
        let node = try TestNode()
        let task = try node.launch("trap 'exit 9' TERM; echo ready; while :; do sleep 0.05; done")
        try node.start(task)
        node.waitLog(task, "ready")
        node.wait { node.isRunning(task) }
        let first = node.events[task.task]!
        node.replaceAgent()
        node.adopt(task)
        node.wait { node.isRunning(task) }
        #expect(node.events[task.task]! == first)
        #expect(node.exec(task, ExecLaunch("cat /run/secrets/db")).output == "hello")
        node.runner.stopTask(task.task, grace: scaled(.seconds(60)))
        #expect(node.end(task) == .ended(code: 9, reason: ""))
        #expect(node.finish(task) == [])
    }

    @Test func `the next agent gets the exit code of a task that ended without an agent`() throws {
        let node = try TestNode()
        let task = try node.launch("exit 3")
        try node.start(task)
        _ = node.end(task)
        node.replaceAgent()
        node.adopt(task)
        #expect(node.end(task) == .ended(code: 3, reason: ""))
        #expect(node.finish(task) == [])
        let unknown = try node.launch("true")
        node.adopt(unknown)
        guard case .failed = node.end(unknown) else {
            Issue.record("a task without a trace was adopted")
            return
        }
        #expect(node.finish(unknown) == [])
    }

    @Test func `a task whose monitor is killed does not keep running unmonitored`() throws {
        let node = try TestNode()
        let task = try node.launch("echo ready; exec sleep 600")
        try node.start(task)
        node.waitLog(task, "ready")
        node.wait { node.isRunning(task) }
        let record = TaskRecord(parsing: text("\(task.stateDirectory)/record") ?? "")
        let monitor = try #require(record.monitor)
        #expect(Glibc.kill(monitor.pid, SIGKILL) == 0)
        guard case .ended(-1, _) = node.end(task) else {
            Issue.record("the end of a lost task was not reported")
            return
        }
        let program = try #require(record.program)
        node.wait { Glibc.kill(program.pid, 0) != 0 }
        #expect(node.finish(task) == [])
    }

    /// Starts a task, deletes its record and replaces the agent; returns the task's program.
    private func loseRecord(of task: TaskLaunch, on node: TestNode) throws -> RecordedProcess {
        try node.start(task)
        node.waitLog(task, "ready")
        node.wait { node.isRunning(task) }
        let path = "\(task.stateDirectory)/record"
        let program = try #require(TaskRecord(parsing: text(path) ?? "").program)
        #expect(unsafe unlink(path) == 0)
        node.replaceAgent()
        return program
    }

    @Test func `a program is adopted even when its record is gone`() throws {
        let node = try TestNode()
        let task = try node.launch("echo ready; exec sleep 600")
        let program = try loseRecord(of: task, on: node)
        node.adopt(task)
        node.wait { node.isRunning(task) }
        node.runner.killTask(task.task)
        #expect(node.end(task) == .ended(code: 137, reason: ""))
        node.wait { Glibc.kill(program.pid, 0) != 0 }
        #expect(node.finish(task) == [])
    }

    @Test func `the exit code of a program without a record is known even if no agent saw it end`() throws {
        let node = try TestNode()
        let task = try node.launch("trap 'exit 7' TERM; echo ready; while :; do sleep 0.01; done")
        let program = try loseRecord(of: task, on: node)
        #expect(Glibc.kill(program.pid, SIGTERM) == 0)
        node.wait { text("\(task.stateDirectory)/status")?.contains("exit-code") == true }
        node.adopt(task)
        #expect(node.end(task) == .ended(code: 7, reason: ""))
        #expect(node.finish(task) == [])
    }
}
