import CSockets
import Glibc

/// The user that the process becomes before it reads a byte from the network.
struct Account {
    private(set) var user: UInt32 = 65534
    private(set) var group: UInt32 = 65534

    /// The package's user `conclave-net`, or else nobody.
    init() {
        guard let entry = unsafe getpwnam("conclave-net"), unsafe entry.pointee.pw_uid != 0 else { return }
        (user, group) = unsafe (entry.pointee.pw_uid, entry.pointee.pw_gid)
    }

    func become(bindingLowPorts: Bool) throws(SystemError) {
        try SystemError.checkErrno(unsafe chdir("/"), "leave the working directory")
        try SystemError.check(cs_drop_privileges(user, group, bindingLowPorts), "change from root to user \(user)")
    }
}
