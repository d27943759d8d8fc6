import Glibc
import HostAccess
import Synchronization

/// Mounts the best kind of in-memory file system that the kernel has.
final class MemoryMounter: Sendable {
    /// The system call; it returns 0 or the error's number.
    typealias Call = @Sendable (_ type: String, _ folder: String, _ flags: UInt, _ options: String) -> Int32

    static let ofHost = MemoryMounter(label: .ofHost) { type, folder, flags, options in
        unsafe options.withCString { unsafe Glibc.mount(type, folder, type, flags, $0) == 0 ? 0 : errno }
    }

    /// Enough for three generations with the maximum number of files, each at the maximum depth.
    private static let maxInodes = 131_072

    private let label: ContainerLabel
    private let call: Call
    /// A kernel before 6.4 logs an error, also on the console, whenever it is asked for `noswap`.
    private let lacksNoswap = Atomic(false)

    init(label: ContainerLabel, call: @escaping Call) {
        self.label = label
        self.call = call
    }

    func mount(
        at folder: String, capacity: Int, demand: SecretsFileSystem.Demand, allowsPrograms: Bool
    ) throws(RunnerError) -> MemoryMount.Kind {
        let flags = UInt(2 | 4 | (allowsPrograms ? 0 : 8))  // MS_NOSUID, MS_NODEV, MS_NOEXEC
        let common = "mode=0755" + (label.isKnown ? ",context=\"\(ContainerLabel.text)\"" : "")
        let sized = "\(common),size=\(capacity),nr_inodes=\(Self.maxInodes)"
        let locked = lacksNoswap.load(ordering: .relaxed) ? EINVAL : call("tmpfs", folder, flags, "\(sized),noswap")
        if locked == 0 { return .locked }
        if locked == EINVAL { lacksNoswap.store(true, ordering: .relaxed) }
        let ram = call("ramfs", folder, flags, common)
        if ram == 0 { return .ram }
        guard demand == .preferred else {
            throw .unsupported(
                "can't mount unswappable memory: tmpfs with noswap failed (\(locked)), ramfs failed (\(ram))")
        }
        let plain = call("tmpfs", folder, flags, sized)
        guard plain == 0 else { throw .system("mount tmpfs at \(folder)", plain) }
        return .plain
    }
}
