import Glibc
import Meanings
import Model
import Networking
import Platform
import Synchronization
import Testing
import Wire

@testable import ContainerRunning
@testable import HostAccess
@testable import SecretFiles

/// Hosts unlike the one that runs the tests, with stand-ins for their kernels.
@Suite struct KernelDifferencesTests {
    private final class OldKernel: Sendable {
        let calls = Mutex<[String]>([])

        func mountTwice(selinux: String) throws -> [String] {
            let mounter = MemoryMounter(label: ContainerLabel(selinux: selinux, creationFile: "")) {
                [self] type, _, _, options in
                calls.withLock { $0.append("\(type) \(options)") }
                return options.hasSuffix("noswap") ? EINVAL : 0
            }
            for _ in 1...2 { _ = try mounter.mount(at: "/x", capacity: 1, demand: .required, allowsPrograms: false) }
            return calls.withLock { $0 }
        }
    }

    private let scratch = Scratch()

    @Test func `a kernel without noswap is asked for it once`() throws {
        let calls = try OldKernel().mountTwice(selinux: scratch.path)
        #expect(Array(calls.dropFirst()) == ["ramfs mode=0755", "ramfs mode=0755"])
    }

    @Test func `under SELinux each kind of mount has a container's label`() throws {
        scratch.write("context", "")
        let calls = try OldKernel().mountTwice(selinux: scratch.path)
        let labelled = calls.filter { $0.contains(#",context="system_u:object_r:container_file_t:s0""#) }
        #expect(labelled.count == 3)
    }

    @Test func `under SELinux a folder is made with a container's label, and later files without it`() {
        let label = ContainerLabel(selinux: scratch.path, creationFile: "\(scratch.path)/fscreate")
        scratch.write("fscreate", "")
        #expect(label.labelling { SmallFile.text(label.creationFile) } == "")
        scratch.write("context", "")
        #expect(label.labelling { SmallFile.text(label.creationFile) } == "system_u:object_r:container_file_t:s0\0")
        #expect(SmallFile.text(label.creationFile)?.hasPrefix("\n") == true)
    }

    @Test func `a container's own scope loses its swap space, and systemd is told`() {
        _ = scratch.folder("libpod-c1.scope")
        scratch.write("libpod-c1.scope/memory.swap.max", "max\n")
        scratch.write("libpod-c1.scope/memory.swap.current", "0\n")
        let path = CgroupMembership(parsing: "0::/libpod-c1.scope/container\n").unifiedPath
        let limit = SwapLimit(path: path, root: scratch.path)
        #expect(limit.forbidSwap(container: "c2") == nil)
        #expect(!limit.isSwapless)
        let command = limit.forbidSwap(container: "c1")?.words.joined(separator: " ")
        #expect(command == "systemctl set-property --runtime -- libpod-c1.scope MemorySwapMax=0")
        #expect(limit.isSwapless)
        scratch.write("libpod-c1.scope/memory.swap.current", "4096\n")
        #expect(!limit.isSwapless)
    }

    @Test func `an unexpected map of users is refused only for a private file`() {
        var launch = TaskLaunch()
        launch.spec.program = ProgramSpec { $0.secrets = [SecretReference(target: "key")] }
        let map = "         0     700000       1024\n"
        #expect(launch.wrongOwnerReason(userMap: map) == nil)
        launch.spec.program?.secrets[0].target?.mode = 0o400
        #expect(launch.wrongOwnerReason(userMap: map)?.contains("the owner of key") == true)
        launch.uid = 700_000
        #expect(launch.wrongOwnerReason(userMap: map) == nil)
    }

    @Test func `a memory kill counts only for the container of its victim`() {
        let record = Array("6,1,2,-;oom-kill:cpuset=libpod-c1,task_memcg=/libpod-c2,task=c1,pid=7".utf8)[...]
        #expect(KernelLog.isMemoryKill(record, in: "c2"))
        #expect(!KernelLog.isMemoryKill(record, in: "c1"))
    }
}
