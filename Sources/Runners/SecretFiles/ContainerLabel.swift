import Glibc

/// The SELinux label with which engines and containers can reach a task's files.
///
/// A container may open files of this type, whatever its categories. It may not open those of a plain tmpfs, and an engine that
/// is itself confined may not even enter a folder of the daemon.
package struct ContainerLabel: Sendable {
    package static let ofHost = ContainerLabel(
        selinux: "/sys/fs/selinux", creationFile: "/proc/thread-self/attr/fscreate")
    static let text = "system_u:object_r:container_file_t:s0"

    /// The folder at which SELinux has its file system, if it is on.
    let selinux: String
    /// Takes the label of the files that this thread creates from then on.
    let creationFile: String

    /// Asked each time: the policy gets the type when an engine is installed. The kernel refuses an unknown label.
    var isKnown: Bool { Self.write(Self.text + "\0", to: "\(selinux)/context") }

    /// Gives the label to what `create` makes, if the policy has it.
    package func labelling<Result>(_ create: () -> Result) -> Result {
        guard isKnown, Self.write(Self.text + "\0", to: creationFile) else { return create() }
        defer { _ = Self.write("\n", to: creationFile) }
        return create()
    }

    private static func write(_ text: String, to path: String) -> Bool {
        let file = unsafe open(path, O_WRONLY | O_CLOEXEC)
        guard file >= 0 else { return false }
        defer { close(file) }
        return unsafe Glibc.write(file, text, text.utf8.count) > 0
    }
}
