import CommandLine
import Glibc

/// The folder in which this process answers the daemon. It is taken over as root, for the user that the process becomes.
struct StatusFolder {
    private let descriptor: Int32

    init(in folder: Folder, for account: Account) throws(SystemError) {
        let path = "\(folder.path)/status"
        descriptor = try SystemError.checkErrno(
            unsafe openat(folder.descriptor, "status", O_RDONLY | O_DIRECTORY | O_NOFOLLOW), "open \(path)")
        try SystemError.checkErrno(fchown(descriptor, account.user, account.group), "take over \(path)")
    }

    func replaceFile(_ name: String, with text: String) throws(SystemError) {
        let temporary = "\(name).new"
        unsafe unlinkat(descriptor, temporary, 0)
        let file = try SystemError.checkErrno(
            unsafe openat(descriptor, temporary, O_WRONLY | O_CREAT | O_EXCL, 0o644), "create the status")
        defer { close(file) }
        guard writeText(text, to: file) else { throw SystemError(action: "write the status", code: errno) }
        try SystemError.checkErrno(unsafe renameat(descriptor, temporary, descriptor, name), "rename the status")
    }
}
