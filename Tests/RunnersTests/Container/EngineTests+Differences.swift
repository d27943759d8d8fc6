import DockerJSON
import Glibc
import Meanings
import Model
import Platform
import Testing
import Wire

@testable import ContainerRunning

extension EngineTests {
    @Test(arguments: RealEngines.kinds)
    func `processes are unlimited, submounts read-only where possible, and a memory kill named`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let source = node.scratch.folder("source")
        let mounted = unsafe mount("tmpfs", node.scratch.folder("source/sub"), "tmpfs", 0, nil)
        try #require(mounted == 0)
        var task = try node.launch(
            """
            cat /sys/fs/cgroup/pids/pids.max /sys/fs/cgroup/pids.max 2>/dev/null
            touch /ro/sub/a 2>/dev/null
            exec dd if=/dev/zero of=/dev/null bs=100M count=1
            """)
        task.spec.program?.mounts = [
            Mount { ($0.type, $0.source, $0.target, $0.readOnly) = (.bind, source, "/ro", true) }
        ]
        task.limits = TaskLimits(memoryBytes: 32 << 20)
        try node.start(task)
        #expect(node.end(task) == .ended(code: 137, reason: .outOfMemory))
        #expect(node.logs(task).lines == ["max"])
        let engine = try #require(node.runner.engine)
        if !engine.isPodman, engine.version >= APIVersion(1, 44) { #expect(!exists("\(source)/sub/a")) }
        #expect(node.finish(task) == [])
    }
}
