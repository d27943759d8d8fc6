import Glibc
import HostAccess

/// The kernel's settings below `/proc/sys/net`.
enum KernelSettings {
    /// `nil`: it can't be read.
    static var forwards: Bool? { number("ipv4/ip_forward").map { $0 != 0 } }

    static func number(_ name: String) -> Int? {
        SmallFile.text("/proc/sys/net/\(name)").flatMap { Int($0.dropLast()) }
    }

    /// - Returns: why the file takes no value. It is missing if its link has just gone, or has no IPv4.
    static func set(_ name: String, to value: String) -> String? {
        let path = "/proc/sys/net/\(name)"
        let file = unsafe open(path, O_WRONLY | O_CLOEXEC)
        defer { if file >= 0 { close(file) } }
        let isWritten = unsafe file >= 0 && write(file, value, value.utf8.count) >= 0
        return isWritten || [ENOENT, ENODEV].contains(errno) ? nil : "\(RunnerError.system("write \(path)", errno))"
    }
}
