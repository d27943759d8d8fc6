import Glibc
import Meanings
import Model
import Platform
import Testing
import Wire

@testable import ContainerRunning
@testable import HostAccess

extension ContainerNode {
    static let target = "/etc/deep/app.conf"

    /// A task with one config at `target`, of value `v0`.
    func launchWithConfig(_ script: String = "sleep 1000") throws -> TaskLaunch {
        var task = try launch(script)
        let config = ConfigReference {
            $0.target = FileTarget()
            $0.target?.name = Self.target
        }
        task.spec.program?.configs = [config]
        try writeConfig("v0", task)
        return task
    }

    fileprivate func writeConfig(_ value: String, _ task: TaskLaunch) throws {
        try give(value, to: task, in: .configs, path: FileLocation.mountedFolder + Self.target)
    }

    func changeConfig(_ value: String, _ task: TaskLaunch) throws {
        try writeConfig(value, task)
        var result: Result<Void, SystemError>?
        runner.refreshFiles(of: task.task) { result = $0 }
        wait { result != nil }
        try result?.get()
    }

    fileprivate func mountCount(_ task: TaskLaunch) -> Int {
        MountTable(parsing: read(task, "/proc/self/mountinfo")).mounts.count
    }

    fileprivate func pinCount(_ task: TaskLaunch) throws -> Int {
        try Folder("\(tasks)/\(task.task)/mounted/1").entries().count { $0.kind == .file }
    }
}

/// Files at absolute targets.
extension EngineTests {
    @Test(arguments: RealEngines.kinds, [true, false])
    func `a mounted file changes in place, without a gap and without accumulating mounts`(_ kind: String, beneath: Bool)
        throws
    {
        let node = try ContainerNode(socket: RealEngines.socket(kind), mountsBeneath: beneath)
        let path = ContainerNode.target
        var task = try node.launchWithConfig(
            "cat \(path); echo; while :; do v=; read v <\(path); case $v in v*) ;; *) echo gap;; esac; done")
        task.spec.program?.readOnly = true
        task.spec.program?.user = "app"
        try node.prepare(task)
        try node.writeConfig("v1", task)
        node.begin(task)
        node.wait { node.isRunning(task) }
        node.wait { !node.logs(task).lines.isEmpty }
        let before = node.mountCount(task)
        for number in 2...40 { try node.changeConfig("v\(number)", task) }
        #expect(node.logs(task).lines == ["v1"])
        node.removeOldGenerations(of: task)
        #expect(node.read(task, path) == "v40")
        #expect(node.mountCount(task) <= before + 1)
        #expect(try node.pinCount(task) == 1)
        var write = ExecLaunch("echo x >\(path)")
        write.user = "0"
        #expect(node.exec(task, write).errors.contains("Read-only"))
        #expect(node.finish(task) == [])
    }

    @Test(arguments: RealEngines.kinds)
    func `a mounted file outlives its generation, and the next agent replaces it`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let task = try node.launchWithConfig()
        try node.run(task)
        try node.writeConfig("v1", task)
        node.removeOldGenerations(of: task)
        #expect(node.read(task, ContainerNode.target) == "v0")
        node.replaceAgent(keeping: [task.task])
        node.adopt(task)
        node.wait { node.isRunning(task) }
        #expect(node.asks(for: task, "grep v1 \(ContainerNode.target)"))
        #expect(node.finish(task) == [])
    }

    @Test(arguments: RealEngines.kinds)
    func `links in a container can't redirect a new file`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let task = try node.launchWithConfig()
        node.scratch.write("victim", "the host's")
        let victim = "\(node.scratch.path)/victim"
        try node.run(task)
        let mounts = node.read(task, "/proc/self/mountinfo")
        #expect(node.exec(task, ExecLaunch("mv /etc/deep /etc/away && mkdir /etc/deep")).end == .ended(code: 0))
        for place in [victim, "../../../..\(victim)", "/etc/hosts", "/run/secrets", "/proc/1/exe", "app.conf"] {
            #expect(node.exec(task, ExecLaunch("ln -sfn \(place) \(ContainerNode.target)")).end == .ended(code: 0))
            let error = #expect(throws: SystemError.self, "\(place)") { try node.changeConfig("v1", task) }
            #expect(
                error?.detail
                    == "the path no longer leads to the mounted file; the file is updated when the task next starts")
        }
        #expect(try text(victim) == "the host's" && node.pinCount(task) == 1)
        #expect(node.exec(task, ExecLaunch("rm -r /etc/deep && mv /etc/away /etc/deep")).end == .ended(code: 0))
        #expect(node.read(task, "/proc/self/mountinfo") == mounts)
        try node.changeConfig("v2", task)
        #expect(node.read(task, ContainerNode.target) == "v2")
        #expect(node.finish(task) == [])
    }
}
