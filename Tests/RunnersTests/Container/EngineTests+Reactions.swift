import Glibc
import Meanings
import Model
import Platform
import Testing
import Wire

@testable import ContainerRunning
@testable import HostAccess

extension ContainerNode {
    /// Stages the secret `key` and the config `new`.
    fileprivate func stageBoth(_ task: TaskLaunch) throws -> [FileTree: String] {
        try stage(
            [
                (FileLocation.all(of: "db", in: .secrets)[0], "key"),
                (FileLocation.all(of: Self.target, in: .configs)[0], "new"),
            ],
            for: task)
    }
}

/// Verifications and signals.
extension EngineTests {
    @Test(arguments: RealEngines.kinds, [true, false])
    func `a verification has the new files and the container's own, and the program the old files`(
        _ kind: String, beneath: Bool
    ) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind), mountsBeneath: beneath)
        var task = try node.launchWithConfig("echo made >/own; exec sleep 1000")
        task.spec.program?.directory = "/etc"
        try node.run(task)
        try #require(node.runner.showsStaged && node.asks(for: task, "test -s /own"))
        try node.changeConfig("old", task)
        let staged = try node.stageBoth(task)
        let script = "cat /run/secrets/db /run/secrets/..data/db \(ContainerNode.target) /own"
        #expect(node.exec(task, ExecLaunch(script, staged: staged)).output == "keykeynewmade\n")
        let facts = "echo $GREETING $HOSTNAME $HOME $PWD; echo x >\(ContainerNode.target); exit 3"
        let result = node.exec(task, ExecLaunch(facts, staged: staged))
        #expect(result.output == "good day web-1 / /etc\n" && result.errors.contains("Read-only"), "\(result)")
        #expect(result.end == .ended(code: 3))
        let mounts = node.read(task, "/proc/1/mountinfo")
        try node.whileVerifying(task, staged) { check in
            #expect(node.exec(task, ExecLaunch(script)).output == "hellohellooldmade\n")
            #expect(node.read(task, "/proc/1/mountinfo") == mounts)
            let descriptors = try Folder("/proc/\(check)/fd").entries().map(\.name)
            #expect(descriptors == ["0", "1", "2"])
        }
        #expect(try node.endsLeftovers(task, staged))

        // With a kernel of its own, a container would have none of this host's mounts at these paths.
        #expect(node.exec(task, ExecLaunch("mv /etc/deep /etc/away")).end == .ended(code: 0))
        let noView = ExecEvent.failed(code: ExecLaunch.noView, reason: "the task's files are not this host's mounts")
        #expect(node.exec(task, ExecLaunch(script, staged: staged)).end == noView)

        // The container's links lead the helper neither to another of its files nor through /proc.
        for link in ["/own", "/../../../etc/passwd", "/proc/self/fd/6", "/proc/1/root/etc/away/app.conf"] {
            let relink = "mkdir -p /etc/deep && ln -sfn \(link) \(ContainerNode.target)"
            #expect(node.exec(task, ExecLaunch(relink)).end == .ended(code: 0))
            #expect(node.exec(task, ExecLaunch(script, staged: staged)).end == noView, "\(link)")
        }
        #expect(node.finish(task) == [])
    }

    @Test(arguments: RealEngines.kinds, ["root", "app", "dropped", "changed"])
    func `a verification has the rights of the container's first process`(_ kind: String, who: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let program = "echo ready; exec sleep 1000"
        var task = try node.launchWithConfig(
            who == "changed" ? "echo app:x:1000: >>/etc/group; ulimit -n 77; exec su app -c '\(program)'" : program)
        if who == "app" {
            task.spec.program?.user = "app"
            task.spec.program?.groups = ["4", "24"]
        }
        if who == "dropped" {
            task.spec.program?.capabilitiesDropped = ["ALL"]
            task.spec.program?.capabilitiesAdded = ["CAP_KILL"]
        }
        task.limits.processes = 20
        try node.run(task)
        #expect(node.logs(task, { $0.follow = true }, until: { !$0.isEmpty }).lines == ["ready"])
        let (staged, first) = (try node.stageBoth(task), try #require(node.pid(task)))
        try node.whileVerifying(task, staged) { check in
            #expect(node.rights(of: check) == node.rights(of: first))
            #expect(node.rights(of: check).contains("Seccomp:\t2"))
        }
        // An image of nginx has its logs as links to these.
        let result = node.exec(task, ExecLaunch("id -u >/dev/stderr", staged: staged))
        #expect(result.errors == (["app", "changed"].contains(who) ? "1000\n" : "0\n"))
        #expect(node.finish(task) == [])
    }

    /// Podman's filter lets a container make a user namespace, in which its process shows every capability.
    @Test func `a verification has the capabilities of a user namespace only inside it`() throws {
        let node = try ContainerNode(socket: RealEngines.socket("podman"))
        let program = #"until [ $(id -u) = 0 ]; do usleep 20000; done; exec sh -c "touch /ready; exec sleep 1000""#
        let task = try node.launchWithConfig("exec unshare -U sh -c 'echo unshared; \(program)'")
        try node.run(task)
        #expect(node.logs(task, { $0.follow = true }, until: { !$0.isEmpty }).lines == ["unshared"])
        let (staged, first) = (try node.stageBoth(task), try #require(node.pid(task)))
        let unmapped = node.exec(task, ExecLaunch("echo ran", staged: staged))
        #expect("\(unmapped.end)".contains("cannot become") && unmapped.output.isEmpty)

        for map in ["gid_map", "uid_map"] {
            let file = unsafe open("/proc/\(first)/\(map)", O_WRONLY | O_CLOEXEC)
            defer { close(file) }
            let line = "0 0 65536\n"
            let written = unsafe write(file, line, line.utf8.count)
            try #require(written == line.utf8.count)
        }
        try #require(node.asks(for: task, "test -e /ready"))
        try node.whileVerifying(task, staged) { #expect(node.rights(of: $0) == node.rights(of: first)) }
        #expect(node.finish(task) == [])
    }

    @Test(arguments: RealEngines.kinds, [true, false])
    func `a signal without a handler is lost on a container's first process, but not behind an init`(
        _ kind: String, usesInit: Bool
    ) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        var task = try node.launch("trap : USR1; sh -c 'trap : HUP; echo ready; sleep 1000'; echo end")
        task.spec.program?.usesInit = usesInit
        try node.run(task)
        #expect(node.logs(task, { $0.follow = true }, until: { !$0.isEmpty }).lines == ["ready"])
        #expect(node.forecasts("received", for: SIGUSR1, task))
        #expect(node.forecasts(usesInit ? "would end or stop it" : "start the program with exec", for: SIGHUP, task))
        #expect(node.finish(task) == [])
    }
}
