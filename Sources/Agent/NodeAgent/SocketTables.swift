import Bytes
import Glibc
import Model
import Platform
import Worker

/// The kernel's tables of the sockets in a task's network namespace. They are read off the loop.
struct SocketTables: Sendable {
    private let folder: String
    private let address: IPv4Address
    private let files: any Files

    /// Some 7,000 sockets.
    private static let wholeBytes = 1 << 20
    /// Some 400 sockets.
    private static let startBytes = 1 << 16

    init(of pid: UInt32, at address: IPv4Address, _ files: any Files) {
        folder = "/proc/\(pid)/net"
        self.address = address
        self.files = files
    }

    /// `nil`: the process is gone, has too many sockets, or is not in the task's namespace.
    func readClients() -> TaskClients? {
        guard hasAddress else { return nil }
        return try? TaskClients(
            tcp: table("tcp") + table("tcp6"), udp: table("udp") + table("udp6"), counters: table("snmp"))
    }

    /// The kernel lists listening sockets first, so a busy server's table need not be read to its end.
    ///
    /// - Returns: none if the process is gone, or is not in the task's namespace.
    func readListeningPorts() -> [UInt32] {
        guard hasAddress, let tcp = try? table("tcp", isWhole: false) + "\n" + table("tcp6", isWhole: false) else {
            return []
        }
        return TaskClients(tcp: tcp, udp: "", counters: "").ports.sorted().map { UInt32($0) }
    }

    private var hasAddress: Bool { (try? table("fib_trie"))?.contains("-- \(address)\n") == true }

    private func table(_ name: String, isWhole: Bool = true) throws(SystemError) -> String {
        let path = "\(folder)/\(name)"
        do {
            let bytes =
                isWhole
                ? try files.read(path, limit: Self.wholeBytes) : try files.readStart(of: path, count: Self.startBytes)
            return String(decoding: bytes, as: UTF8.self)
        } catch {
            // A kernel may lack IPv6.
            guard name.hasSuffix("6"), error.code == ENOENT else { throw error }
            return ""
        }
    }
}
