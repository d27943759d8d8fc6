import Bytes
import Containers
import Foundation
import Glibc
import HTTP
import Linux
import Meanings
import Model
import Platform
import TestSupport
import TestTraits
import Testing
import Text
import Wire

@testable import ContainerRunning
@testable import HostAccess
@testable import Supervision

/// The container runner with a real Docker and a real Podman.
@Suite(
    .ownProcess, .serialized, .enabled(if: RealEngines.canRun, "needs root, docker.io, podman and busybox-static"),
    RealEngines())
struct EngineTests {
    @Test(arguments: RealEngines.kinds)
    func `a container reads its secrets, and a new version in place`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let task = try node.launch("sleep 1000")
        try node.run(task)
        #expect(node.facts[task.task]?.imageDigest.contains("sha256:") == true)
        #expect(node.containers(of: task) == [node.facts[task.task]?.containerID])
        #expect(node.read(task, "/run/secrets/db") == "hello")
        let facts = node.exec(
            task, ExecLaunch("stat -c '%a %u' /run/secrets/..data/db; grep ' /run/secrets ' /proc/mounts"))
        #expect(facts.output.hasPrefix("444 0\n") && facts.output.contains(" ro,"), "\(facts.output)")
        let pid = node.pid(task)
        try node.give("changed", to: task)
        #expect(node.read(task, "/run/secrets/db") == "changed")
        #expect(node.pid(task) == pid)
        #expect(node.exec(task, ExecLaunch("echo x > /run/secrets/db")).end != .ended(code: 0))
        node.runner.killTask(task.task)
        #expect(node.end(task) == .ended(code: 137, reason: ""))
        #expect(node.finish(task) == [])
    }

    @Test(arguments: RealEngines.kinds)
    func `an exec has input, output, errors, an exit code and a user`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let task = try node.launch("sleep 1000")
        try node.run(task)
        var launch = ExecLaunch("cat; echo bad >&2; echo $GREETING $MORE; exit 7")
        launch.environment = ["MORE=more"]
        launch.wantsInput = true
        let result = node.exec(task, launch) { session in
            session.writeInput(Bytes(utf8: "typed\n"))
            session.endInput()
        }
        #expect(result.end == .ended(code: 7))
        #expect(result.output == "typed\ngood day more\n")
        #expect(result.errors == "bad\n")
        var early = ExecLaunch("head -n 1; exit 3")
        early.wantsInput = true
        let unread = node.exec(task, early) { $0.writeInput(Bytes(utf8: String(repeating: "line\n", count: 1 << 20))) }
        #expect(unread.end == .ended(code: 3) && unread.output == "line\n")
        var user = ExecLaunch("id -u; pwd")
        user.user = "app"
        user.directory = "/etc"
        #expect(node.exec(task, user).output == "1000\n/etc\n")
        var missing = ExecLaunch()
        missing.arguments = ["/nowhere"]
        let end = node.exec(task, missing).end
        #expect(end == .ended(code: 126) || end == .ended(code: 127), "\(end)")
        #expect(node.finish(task) == [])
        #expect(node.exec(task, ExecLaunch("true")).end == .failed(code: 125, reason: "the task is not running"))
    }

    @Test(arguments: RealEngines.kinds)
    func `an engine reports a container's usage until the container is gone`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let task = try node.launch("while :; do :; done")
        try node.run(task)
        let first = try node.usage(task)
        node.wait { ((try? node.usage(task))?.processorNanoseconds ?? .max) > (first.processorNanoseconds ?? 0) }
        let usage = try node.usage(task)
        #expect(usage.processorNanoseconds != nil)
        #expect((usage.memoryBytes ?? 1) > 0 && (usage.processes ?? 1) > 0, "\(usage)")
        node.runner.killTask(task.task)
        _ = node.end(task)
        #expect(node.finish(task) == [])
        #expect(throws: SystemError.self) { try node.usage(task) }
    }

    @Test(arguments: RealEngines.kinds)
    func `a container's output can be read while it runs, followed, and read after its end`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let task = try node.launch(
            "echo one; echo bad >&2; echo two; while [ ! -e /run/secrets/go ]; do sleep 0.02; done; printf 'three\nlast'"
        )
        try node.run(task)
        let running = node.logs(task) {
            $0.follow = true
        } until: {
            $0.count == 3
        }
        #expect(running.end == nil && Set(running.lines) == ["one", "!bad", "two"], "\(running)")
        #expect(node.logs(task) { $0.tail = 2 }.lines.count == 2)
        #expect(node.logs(task) { $0.since = Timestamp(seconds: 4_000_000_000) }.lines == [])
        // A follower gets the last line even though the container is removed immediately.
        var isAsked = false
        let followed = node.logs(task) {
            $0.follow = true
            $0.tail = 1
        } until: { lines in
            if !lines.isEmpty, !isAsked {
                isAsked = true
                try? node.give("now", to: task, path: "go")
            }
            if case .ended = node.events[task.task]?.last { node.tidy(task) }
            return false
        }
        #expect(followed.lines.suffix(2) == ["three", "last"], "\(followed)")
        #expect(node.end(task) == .ended(code: 0, reason: ""))
        #expect(node.finish(task) == [])
        let saved = node.logs(task)
        #expect(saved.lines.sorted() == ["!bad", "last", "one", "three", "two"], "\(saved)")
        #expect(node.logs(task) { $0.tail = 1 }.lines == ["last"])
    }

    @Test(arguments: RealEngines.kinds)
    func `a follower with a tail of zero gets only new lines`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let task = try node.launch("echo old; while :; do echo tick; sleep 0.02; done")
        try node.run(task)
        node.wait { !node.logs(task).lines.isEmpty }
        let followed = node.logs(task) {
            $0.follow = true
            $0.tail = 0
        } until: {
            $0.count >= 5
        }
        #expect(followed.end == nil && followed.lines.allSatisfy { $0 == "tick" }, "\(followed)")
        #expect(node.finish(task) == [])
    }

    /// Podman's timestamps are whole seconds, and many lines are written within one second.
    @Test(arguments: RealEngines.kinds)
    func `a reader that resumes at a position misses no line and gets no duplicate`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let count = 20_000
        let task = try node.launch(
            "i=0; while [ $i -lt \(count) ]; do i=$((i+1)); echo $i; done; until [ -e /run/secrets/go ]; do sleep 0.02; done"
        )
        try node.run(task)
        var lines: [String] = []
        var position: UInt64?
        for part in 1...3 {
            let read = node.logs(task) {
                $0.follow = true
                $0.position = position
                // A tail is ignored when a position is given.
                if position != nil { $0.tail = 1 }
            } until: {
                lines.count + $0.count >= count * part / 10
            }
            lines += read.lines
            position = read.next
        }
        #expect(lines.count < count)
        // The last part comes from the task's own log file.
        try node.give("now", to: task, path: "go")
        #expect(node.end(task) == .ended(code: 0, reason: ""))
        #expect(node.finish(task) == [])
        lines += node.logs(task) { $0.position = position }.lines
        #expect(lines == (1...count).map(String.init))
    }

    @Test(arguments: RealEngines.kinds)
    func `a follower with a tail of zero gets a position before any line arrives`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let task = try node.launch("echo old; until [ -e /run/secrets/go ]; do sleep 0.02; done; echo new")
        try node.run(task)
        node.wait { !node.logs(task).lines.isEmpty }
        var position: UInt64?
        var query = LogQuery()
        query.follow = true
        query.tail = 0
        let reading = node.runner.logs(task, query) { event in
            if case .lines(_, _, let next) = event { position = next }
        }
        node.wait { position != nil }
        reading?.stopReading()
        try node.give("now", to: task, path: "go")
        #expect(node.end(task) == .ended(code: 0, reason: ""))
        #expect(node.logs(task) { $0.position = position }.lines == ["new"])
        #expect(node.finish(task) == [])
    }

    @Test(arguments: RealEngines.kinds)
    func `a terminal's output is read as lines`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        var task = try node.launch("echo one; echo two >&2")
        task.spec.program?.terminal = true
        try node.run(task)
        _ = node.end(task)
        #expect(node.logs(task).lines == ["one", "two"])
        #expect(node.finish(task) == [])
        #expect(node.logs(task).lines == ["one", "two"])
    }

    @Test(arguments: RealEngines.kinds)
    func `both the engine's log and the saved log of a container are bounded`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        // 20 MB, which is over both bounds. The lines are long, since an engine's cost is by the line.
        let task = try node.launch("yes \(String(repeating: "0123456789", count: 100)) | head -n 20000")
        try node.start(task)
        #expect(node.end(task) == .ended(code: 0, reason: ""))
        let maxBytes = 2 * LogFile.usualBytes + (1 << 20)
        let kept = try #require(node.engineLogBytes(of: task))
        #expect(kept > 0 && kept <= maxBytes)
        #expect(node.finish(task) == [])
        let saved = LogFile(path: task.logPath!, keptBytes: LogFile.usualBytes).range(LogQuery())
        #expect(saved.start < saved.end && saved.end - saved.start <= 2 * UInt64(LogFile.usualBytes), "\(saved)")
    }

    @Test(arguments: RealEngines.kinds)
    func `a terminal has the requested size and can be resized`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let task = try node.launch("sleep 1000")
        try node.run(task)
        // The first size may come a moment after the program.
        var launch = ExecLaunch(
            "until [ \"$(stty size)\" = '33 99' ]; do sleep 0.05; done; echo ready; read x; stty size")
        launch.terminal = WindowSize(rows: 33, columns: 99)
        launch.wantsInput = true
        var output = ""
        var end: ExecEvent?
        let session = node.runner.exec(task.task, launch) { event in
            switch event {
            case .output(let bytes): output += bytes.text ?? "?"
            case .ended, .failed, .unreachable: end = event
            case .started, .errorOutput, .inputDrained: break
            }
        }
        node.wait { output.contains("ready") || end != nil }
        session.resize(WindowSize(rows: 44, columns: 111))
        let isResized = node.asks(for: task, "for f in /dev/pts/[0-9]*; do stty size -F $f; done | grep -q '44 111'")
        #expect(isResized)
        session.writeInput(Bytes(utf8: "\n"))
        node.wait { end != nil }
        #expect(output.contains("44 111"))
        #expect(end == .ended(code: 0))
        #expect(node.finish(task) == [])
    }

    @Test(arguments: RealEngines.kinds)
    func `an exec whose client is gone is killed, with its children`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let task = try node.launch("sleep 1000")
        try node.run(task)
        var isStarted = false
        let session = node.runner.exec(task.task, ExecLaunch("(echo on; exec sleep 4242); true")) { event in
            if case .output = event { isStarted = true }
        }
        node.wait { isStarted }
        session.kill()
        let isGone = node.asks(for: task, "! ps | grep -v grep | grep -q 'sleep 4242'")
        #expect(isGone)
        #expect(node.finish(task) == [])
    }

    @Test(arguments: RealEngines.kinds)
    func `a process 1 that ignores TERM is killed after the grace period`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let deaf = try node.launch("exec sleep 1000")
        try node.run(deaf)
        node.runner.stopTask(deaf.task, grace: .milliseconds(200))
        #expect(node.end(deaf) == .ended(code: 137, reason: ""))
        #expect(node.finish(deaf) == [])

        var polite = try node.launch("trap 'exit 42' INT; echo ready; while :; do sleep 0.05; done")
        polite.spec.program?.stopSignal = "INT"
        try node.run(polite)
        #expect(node.logs(polite, { $0.follow = true }, until: { !$0.isEmpty }).lines == ["ready"])
        node.runner.stopTask(polite.task, grace: scaled(.seconds(60)))
        #expect(node.end(polite) == .ended(code: 42, reason: ""))
        #expect(node.finish(polite) == [])
    }

    @Test(arguments: RealEngines.kinds)
    func `a start that fails says why and leaves no container`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        var task = try node.launch("")
        task.spec.program?.command = ["/nowhere"]
        try node.start(task)
        guard case .failed(let reason) = node.end(task) else {
            Issue.record("\(node.events[task.task] ?? [])")
            return
        }
        #expect(reason.revealed.contains("/nowhere"), "\(reason)")
        #expect(node.containers(of: task).count == 1)
        #expect(node.finish(task) == [])
    }

    @Test(arguments: RealEngines.kinds)
    func `an image that can't be pulled is refused`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let task = try node.launch("true", image: "127.0.0.1:1/nothing:x")
        #expect(throws: SystemError.self) { try node.prepare(task) }
        #expect(node.finish(task) == [])
    }

    @Test(arguments: RealEngines.kinds)
    func `the next agent adopts a container, and learns how one ended meanwhile`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let long = try node.launch("sleep 1000")
        let short = try node.launch("while [ ! -e /run/secrets/go ]; do sleep 0.02; done; exit 7")
        try node.run(long)
        try node.run(short)
        let pid = node.pid(long)
        node.replaceAgent(keeping: [long.task, short.task])
        // The short task ends while no agent is watching.
        let left = node.containers(of: short)
        try node.give("now", to: short, path: "go")
        node.adopt(long)
        node.wait { node.pid(long) != nil }
        #expect(node.pid(long) == pid)
        node.adopt(short)
        #expect(node.end(short) == .ended(code: 7, reason: ""))
        #expect(left.count == 1)
        #expect(node.read(long, "/run/secrets/db") == "hello")
        #expect(node.finish(short) == [])
        #expect(node.finish(long) == [])
    }

    @Test(arguments: RealEngines.kinds)
    func `a container whose ID was lost is found by its label, and an orphan is removed with its network`(
        _ kind: String
    ) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let known = try node.launch("sleep 1000")
        var orphan = try node.launch("sleep 1000")
        orphan.spec.networks[0].network = "conclave-orphan"
        try node.run(known)
        try node.run(orphan)
        try SmallFile.replace("\(known.stateDirectory)/container", Array("boot \(Boot.id)\n".utf8))
        node.replaceAgent(keeping: [known.task])
        node.adopt(known)
        node.wait { node.pid(known) != nil }
        let isRemoved = node.eventually { node.containers(of: orphan).isEmpty }
        #expect(isRemoved)
        let isAlone = try node.eventually { try node.networks("conclave-orphan") == 0 }
        #expect(isAlone)
        #expect(node.containers(of: known).count == 1)
        #expect(node.finish(known) == [])
    }

    @Test(arguments: RealEngines.kinds)
    func `an engine that crashes and comes back loses no task and no exit code`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let long = try node.launch("sleep 1000")
        let short = try node.launch("while [ ! -e /run/secrets/go ]; do sleep 0.02; done; exit 7")
        let killed = try node.launch("sleep 1000")
        for task in [long, short, killed] { try node.run(task) }
        RealEngines.kill(kind)
        try node.give("now", to: short, path: "go")
        // Stopped without the engine.
        node.runner.stopTask(killed.task, grace: .zero)
        #expect(node.events[long.task]?.count == 1)
        RealEngines.again(kind)
        // Today's containerd discards the exit of a container that has ended without it, and Docker then says 255.
        let isCurrent = ProcessInfo.processInfo.environment["CONCLAVE_CURRENT_ENGINES"]?.contains("docker") == true
        let codes: [Int32] = isCurrent && kind == "docker" ? [7, 255] : [7]
        #expect(codes.map { .ended(code: $0, reason: "") }.contains(node.end(short)))
        guard case .ended = node.end(killed) else {
            Issue.record("\(node.events[killed.task] ?? [])")
            return
        }
        #expect(node.events[long.task]?.count == 1)
        node.wait { node.runner.unavailable == nil }
        #expect(node.read(long, "/run/secrets/db") == "hello")
        for task in [long, short, killed] { #expect(node.finish(task) == []) }
    }

    /// A killed process keeps its ID until it is reaped, and then any other process may get it.
    @Test func `a crashed Docker starts again although its containerd's process ID is in use`() throws {
        RealEngines.kill("docker")
        let record = "\(RealEngines.folder("docker"))/exec/containerd/containerd.pid"
        try #require(exists(record))
        try SmallFile.replace(record, Array("\(getpid())".utf8))
        RealEngines.again("docker")
        #expect(try ContainerNode(socket: RealEngines.socket("docker")).runner.unavailable == nil)
    }

    @Test(arguments: RealEngines.kinds)
    func `a named network is made when it is needed and removed with its last user`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let name = "conclave-test-\(kind)"
        var tasks: [TaskLaunch] = []
        for number in 1...2 {
            var task = try node.launch("sleep 1000")
            let network = NetworkAttachment {
                $0.network = name
                $0.aliases = ["web\(number)"]
            }
            task.spec.networks = [network]
            try node.run(task)
            tasks.append(task)
        }
        #expect(try node.networks(name) == 1)
        #expect(node.exec(tasks[0], ExecLaunch("ip addr")).output.contains("eth0"))
        #expect(node.finish(tasks[0]) == [])
        #expect(try node.networks(name) == 1)
        #expect(node.finish(tasks[1]) == [])
        #expect(try node.networks(name) == 0)
    }

    @Test(arguments: RealEngines.kinds)
    func `two daemons that share an engine make a network once`(_ kind: String) throws {
        let host = TestHost(cgroups: NoCgroups())
        let nodes = try (1...2).map { _ in try ContainerNode(socket: RealEngines.socket(kind), host: host) }
        for number in 1...4 {
            let name = "conclave-shared-\(number)"
            var made: [EngineAnswer] = []
            let tasks = nodes.map { _ in TaskID(high: 1, low: UInt64(number)) }
            for (node, task) in zip(nodes, tasks) {
                node.runner.networks.submitJob(.ensure([NetworkRecipe(name)], task), try #require(node.runner.engine)) {
                    made.append($0)
                }
            }
            nodes[0].wait { made.count == 2 }
            for result in made { #expect(throws: Never.self) { try result.get() } }
            #expect(try nodes[0].networks(name) == 1)
            var left = 0
            for (node, task) in zip(nodes, tasks) {
                node.runner.networks.submitJob(.leave(task), try #require(node.runner.engine)) { _ in left += 1 }
            }
            nodes[0].wait { left == 2 }
            #expect(try nodes[0].networks(name) == 0)
        }
    }

    // MARK: - Manual interference

    @Test(arguments: RealEngines.kinds)
    func `a container that was paused by hand can still be stopped`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let task = try node.launch("exec sleep 1000")
        try node.run(task)
        try node.ask(HTTPRequest(.post, "containers", try #require(node.containers(of: task).first), "pause"))
        // An exec is impossible in a paused container, which does not mean that the task is unhealthy.
        guard case .unreachable = node.exec(task, ExecLaunch("true")).end else {
            Issue.record("a program ran in a paused container")
            return
        }
        node.runner.stopTask(task.task, grace: .milliseconds(10))
        #expect(node.end(task) == .ended(code: 137, reason: ""))
        #expect(node.finish(task) == [])
    }

    @Test(arguments: RealEngines.kinds)
    func `a container removed by hand is reported, and a renamed one is adopted`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let removed = try node.launch("sleep 1000")
        let renamed = try node.launch("sleep 1000")
        for task in [removed, renamed] { try node.run(task) }
        let ids = try [removed, renamed].map { try #require(node.containers(of: $0).first) }
        try node.ask(HTTPRequest(.delete, "containers", ids[0], query: [("force", "1")]))
        // Docker may know the exit code; a clean exit is never reported.
        let end = node.end(removed)
        #expect(
            [.ended(code: -1, reason: "the container was removed"), .ended(code: 137, reason: "")].contains(end),
            "\(end)")
        try node.ask(
            HTTPRequest(.post, "containers", ids[1], "rename", query: [("name", "conclave-other-\(renamed.task)")]))
        node.replaceAgent(keeping: [renamed.task])
        node.adopt(renamed)
        node.wait { node.pid(renamed) != nil }
        #expect(node.read(renamed, "/run/secrets/db") == "hello")
        for task in [removed, renamed] { #expect(node.finish(task) == []) }
    }

    @Test(arguments: RealEngines.kinds)
    func `an exec with a terminal ends when its container dies`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let task = try node.launch("sleep 1000")
        try node.run(task)
        var launch = ExecLaunch("echo on; cat")
        launch.terminal = WindowSize(rows: 24, columns: 80)
        launch.wantsInput = true
        var isStarted = false
        var end: ExecEvent?
        let session = node.runner.exec(task.task, launch) { event in
            switch event {
            case .output: isStarted = true
            case .ended, .failed, .unreachable: end = event
            case .started, .errorOutput, .inputDrained: break
            }
        }
        node.wait { isStarted }
        node.runner.killTask(task.task)
        node.wait { end != nil }
        #expect(end != .ended(code: 0))
        session.writeInput(Bytes(utf8: "too late\n"))
        #expect(node.finish(task) == [])
    }

    // MARK: - Secrets

    @Test(arguments: RealEngines.kinds)
    func `a watchdog survives a change of agents and exits when the task's files are removed`(_ kind: String)
        throws
    {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let task = try node.launch("sleep 1000")
        try node.run(task)
        func noted() -> RecordedProcess? {
            ContainerRecord(parsing: text("\(task.stateDirectory)/container") ?? "").watchdog
        }
        let watchdog = try #require(noted())
        // A process has no command line until the kernel has finished its exec.
        let folder = "folder=\(node.tasks)/\(task.task)\0"
        #expect(node.eventually { text("/proc/\(watchdog.pid)/cmdline")?.contains(folder) == true })
        node.replaceAgent(keeping: [task.task])
        node.adopt(task)
        node.wait { node.pid(task) != nil }
        #expect(noted() == watchdog)
        node.runner.killTask(task.task)
        #expect(node.end(task) == .ended(code: 137, reason: ""))
        #expect(node.finish(task) == [])
        node.wait { kill(watchdog.pid, 0) != 0 }
    }

    @Test(arguments: RealEngines.kinds)
    func `a secret with mode 0400 can be read only by its owner`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        var task = try node.launch("sleep 1000")
        task.uid = 1000
        task.gid = 1000
        try node.give("app's", to: task, mode: 0o400)
        try node.run(task)
        var launch = ExecLaunch("cat /run/secrets/db")
        launch.user = "app"
        #expect(node.exec(task, launch).output == "app's")
        launch.user = "1001:1001"
        let other = node.exec(task, launch)
        #expect(other.end == .ended(code: 1) && other.output.isEmpty, "\(other)")
        #expect(node.finish(task) == [])
    }

    @Test(arguments: RealEngines.kinds)
    func `a reader in a container never sees a partial or missing value`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let values = ["a", "b"].map { String(repeating: $0, count: 16_000) }
        let task = try node.launch(
            """
            echo begun
            while v=$(cat /run/secrets/db 2>/dev/null); do
              case $v in *a*b*|*b*a*|'') echo torn;; *a) a=seen;; *b) b=seen;; esac
            done
            echo $a $b
            """, value: values[0])
        try node.run(task)
        node.wait { node.logs(task).lines == ["begun"] }
        // Pauses now and then, long enough for the reader to see the value.
        for number in 1...100 {
            try node.give(values[number % 2], to: task)
            if number % 20 < 2 { _ = node.exec(task, ExecLaunch("true")) }
        }
        try node.give("x", to: task, path: "other")
        #expect(node.end(task) == .ended(code: 0, reason: ""))
        #expect(node.logs(task).lines == ["begun", "seen seen"])
        #expect(node.finish(task) == [])
    }

    @Test(arguments: RealEngines.kinds)
    func `no secret value appears in an engine's responses or files`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let value = "Canary\(node.newTask().task)"
        let task = try node.launch("sleep 1000", value: value)
        try node.run(task)
        #expect(node.read(task, "/run/secrets/db") == value)
        let id = try #require(node.containers(of: task).first)
        #expect(try !node.ask(HTTPRequest(.get, "containers", id, "json")).text.contains(value))
        #expect(unsafe system("grep -rqsF --devices=skip \(value) \(RealEngines.folder(kind))/root") != 0)
        #expect(unsafe system("grep -qsF \(value) \(RealEngines.folder(kind))/log") != 0)
        #expect(node.finish(task) == [])
    }

    @Test(arguments: RealEngines.kinds)
    func `a container can join two networks`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        var task = try node.launch("sleep 1000")
        task.spec.networks = ["conclave-front", "conclave-back"].map { name in
            NetworkAttachment { $0.network = name }
        }
        try node.run(task)
        let interfaces = node.exec(task, ExecLaunch("ip addr")).output
        #expect(interfaces.contains("eth0") && interfaces.contains("eth1"), "\(interfaces)")
        #expect(node.finish(task) == [])
    }

    @Test(arguments: RealEngines.kinds)
    func `ulimits and runtime options are applied, and exceeding the memory limit ends the program`(_ kind: String)
        throws
    {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        var task = try node.launch("echo kept; sleep 1000")
        let limit = Ulimit {
            $0.name = "core"
            $0.soft = 0
            $0.hard = 0
        }
        task.spec.program?.ulimits = [limit]
        task.spec.program?.sysctls = ["kernel.msgmax": "4321"]
        task.spec.program?.devices = [Device { ($0.source, $0.target) = ("/dev/zero", "/dev/other") }]
        task.spec.program?.shmBytes = 3 << 20
        task.spec.program?.oomScoreAdjustment = 700
        task.spec.program?.dns = DNSConfig {
            ($0.servers, $0.search, $0.options) = (["192.0.2.53"], ["a.test"], ["ndots:3"])
        }
        task.spec.networks = [NetworkAttachment { $0.network = "host" }]
        task.spec.logging = LogDriver { ($0.name, $0.options) = ("local", ["max-size": "1m"]) }
        try node.run(task)
        let script = """
            cat /proc/sys/kernel/msgmax /proc/1/oom_score_adj; head -c 2 /dev/other | wc -c
            df -k /dev/shm | tail -n 1 | awk '{print $2}'; grep -cE '192.0.2.53|a.test|ndots:3' /etc/resolv.conf
            """
        #expect(node.exec(task, ExecLaunch(script)).output == "4321\n700\n2\n3072\n3\n")
        #expect(node.eventually { node.logs(task).lines == ["kept"] })
        #expect(node.exec(task, ExecLaunch("ulimit -c")).output == "0\n")
        #expect(node.finish(task) == [])

        var greedy = try node.launch("dd if=/dev/zero of=/dev/null bs=300M count=1; exit 3")
        greedy.limits = TaskLimits(memoryBytes: 16 << 20)
        greedy.spec.logging = LogDriver { $0.name = "none" }
        try node.start(greedy)
        let unread = node.logs(greedy) { $0.follow = true }
        #expect(String(describing: unread.end).contains("its log driver is none"))
        guard case .ended(let code, _) = node.end(greedy) else {
            Issue.record("\(node.events[greedy.task] ?? [])")
            return
        }
        #expect(code == 3 || code == 137)
        #expect(node.finish(greedy) == [])
    }

    @Test(arguments: RealEngines.kinds)
    func `a container with the wrong folder at the secrets' path is detected`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let task = try node.launch("sleep 1000")
        let other = try node.launch("sleep 1000")
        try node.run(task)
        let pid = try #require(node.pid(task))
        #expect(ContainerLayout(task).wrongFolderReason(in: pid) == nil)
        #expect(ContainerLayout(other).wrongFolderReason(in: pid)?.contains("different mounts") == true)
        #expect(node.finish(task) == [])
        #expect(node.finish(other) == [])
    }
}

@Suite(.enabled(if: canSandbox, "namespaces need root")) struct MountNamespaceTests {
    @Test func `an engine with its own mount namespace is detected`() throws {
        let host = TestHost(cgroups: NoCgroups())
        var request = SpawnRequest(
            program: "/usr/bin/unshare", arguments: ["unshare", "-m", "/bin/sh", "-c", "echo; read x"], environment: [])
        let input = try host.processes.openPipe()
        let output = try host.processes.openPipe()
        request.descriptors = [(child: 0, ours: input.read), (child: 1, ours: output.write)]
        let apart = try host.processes.spawn(request)
        var byte: UInt8 = 0
        // The child prints a line once it has its namespace.
        #expect(unsafe read(output.read.number, &byte, 1) == 1)
        #expect(EngineContact.isInOtherMountNamespace(apart.pid))
        #expect(!EngineContact.isInOtherMountNamespace(getpid()))
        #expect(!EngineContact.isInOtherMountNamespace(0))
        // The child is reaped, or a wait for any child of this process would block forever.
        var isOver = false
        apart.onExit { _ in isOver = true }
        try apart.signal(SIGKILL)
        _ = host.linux.loop.run(until: { isOver }, limit: scaled(.seconds(20)))
        #expect(isOver)
        for end in [input.read, input.write, output.read, output.write] { end.close() }
    }
}
