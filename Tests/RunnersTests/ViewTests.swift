import Glibc
import Linux
import Meanings
import Model
import Platform
import Testing

@testable import HostAccess

extension RunnerNode {
    /// All that decides what process `pid` may do, as the host sees it.
    func rights(of pid: Int32) -> [String] {
        let names = ["Uid:", "Gid:", "Groups:", "Cap", "NoNewPrivs:", "Seccomp:"]
        let status = (text("/proc/\(pid)/status") ?? "").split(separator: "\n").map(String.init)
        let files = ["cgroup", "limits", "oom_score_adj", "attr/current"].map {
            text("/proc/\(pid)/\($0)") ?? "no \($0)"
        }
        let namespaces = ["cgroup", "ipc", "net", "pid", "user", "uts"].map { name in
            (try? Folder("/proc/\(pid)/ns").target(of: name)) ?? "no \(name)"
        }
        return status.filter { names.contains(where: $0.hasPrefix) } + files + namespaces
    }

    /// Runs `body` with the host's ID of a verification that is waiting, and then kills the verification.
    func whileVerifying(_ task: TaskLaunch, _ staged: [FileTree: String], _ body: (Int32) throws -> Void) throws {
        let mark = "\(task.task)"
        var (isWaiting, end) = (false, ExecEvent?.none)
        var launch = ExecLaunch("echo waiting; read line # \(mark)", staged: staged)
        launch.wantsInput = true
        let session = runner.exec(task.task, launch) { event in
            switch event {
            case .output: isWaiting = true
            case .ended, .failed, .unreachable: end = event
            case .started, .errorOutput, .inputDrained: break
            }
        }
        wait { isWaiting || end != nil }
        let pid = try shell(markedWith: mark)
        try body(try #require(pid, "\(String(describing: end))"))
        session.kill()
        wait { end != nil }
    }

    /// Whether a process that a verification leaves behind is ended, and with it the view's mounts.
    func endsLeftovers(_ task: TaskLaunch, _ staged: [FileTree: String]) throws -> Bool {
        let mark = "\(task.task)-left"
        let result = exec(task, ExecLaunch("(sleep 1000; :) & # \(mark)", staged: staged))
        return try result.end == .ended(code: 0) && eventually { try shell(markedWith: mark) == nil }
    }

    private func shell(markedWith mark: String) throws -> Int32? {
        try Folder("/proc").entries().compactMap { Int32($0.name) }.first { pid in
            text("/proc/\(pid)/cmdline").map { $0.hasPrefix("/bin/sh\0") && $0.contains("# \(mark)") } ?? false
        }
    }
}

/// What a verification finds in a program of the host.
@Suite(.enabled(if: canSandbox)) struct ViewTests {
    @Test func `a verification has the new files, the task's own files and its rights, and the program the old files`()
        throws
    {
        let node = try TestNode(cgroups: LinuxCgroups())
        var task = try node.launch("echo made >/tmp/own; echo ready; exec sleep 1000")
        task.groups = [4]
        try node.give("old", to: task, in: .configs, path: "app/conf")
        try node.start(task)
        node.waitLog(task, "ready")
        let staged = try node.stage(
            [
                (FileLocation.all(of: "db", in: .secrets)[0], "key"),
                (FileLocation.all(of: "app/conf", in: .configs)[0], "new"),
            ],
            for: task)
        let script = "cat /run/secrets/db /run/secrets/..data/db /run/configs/app/conf /tmp/own >/dev/stdout"
        #expect(node.exec(task, ExecLaunch(script, staged: staged)).output == "keykeynewmade\n")
        let named = "cat /run/secrets/\(staged[.secrets] ?? "")/db; touch /run/secrets/x"
        let result = node.exec(task, ExecLaunch(named, staged: staged))
        #expect(result.output == "key" && result.errors.contains("Read-only"))
        let program = try #require(node.pid(task))
        let mounts = text("/proc/\(program)/mountinfo")
        try node.whileVerifying(task, staged) { check in
            #expect(node.rights(of: check) == node.rights(of: program))
            #expect(node.rights(of: check).contains("Seccomp:\t2"))
            #expect(node.exec(task, ExecLaunch(script)).output == "hellohellooldmade\n")
            #expect(text("/proc/\(program)/mountinfo") == mounts)
            let descriptors = try Folder("/proc/\(check)/fd").entries().map(\.name)
            #expect(descriptors == ["0", "1", "2"])
        }
        #expect(try node.endsLeftovers(task, staged))
        #expect(node.finish(task) == [])
    }

    @Test(arguments: [("5.12.0", true), ("5.4.0-150-generic", false), ("6.1.0-18-amd64", true), ("4.19", false)])
    func `only a recent kernel can mount a view`(release: String, isEnough: Bool) {
        #expect(Kernel.isAtLeast([5, 12], release: release) == isEnough)
    }

    @Test func `control groups of both versions are found below their mounts, or the verification fails`() throws {
        let mounts = MountTable(
            parsing: """
                1 0 0:1 / /c/cpu rw - cgroup cgroup rw,cpu,cpuacct
                2 0 0:2 /outer /c/named rw - cgroup cgroup rw,xattr,name=systemd
                3 0 0:3 / /c/unified rw - cgroup2 cgroup2 rw
                """)
        func files(_ text: String) throws -> [String] {
            try CgroupMembership(parsing: text).filesToJoin(from: CgroupMembership(parsing: "5:rdma:/\n"), in: mounts)
        }
        #expect(
            try files("5:rdma:/\n2:cpu,cpuacct:/a:b\n1:name=systemd:/outer/c\n0::/d.scope\n")
                == ["/c/cpu/a:b", "/c/named/c", "/c/unified/d.scope"].map { $0 + "/cgroup.procs" })
        for unreachable in ["3:memory:/a", "0::/../a", "1:name=systemd:/other"] {
            #expect(throws: RunnerError.self) { try files(unreachable) }
        }
    }
}
