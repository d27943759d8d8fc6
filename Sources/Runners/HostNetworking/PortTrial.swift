import Glibc
import HostAccess
import Model
import Text

/// Finds out whether `conclave-net ports` could hold a port, by binding it as that helper would. Nothing listens, and each
/// socket is closed at once.
enum PortTrial {
    /// A program with more processes than this is not searched to the end.
    private static let mostProcesses = 1024

    static func inUse(_ port: PortConfig) -> String {
        "port \(port.publishedText) is in use by another program on the host"
    }

    /// - Parameter predecessor: a program that, with its descendants, may listen in the host's network without being in
    ///   the way.
    static func firstTaken(of ports: [PortConfig], besides predecessor: Int32?) -> PortConfig? {
        let taken = ports.filter(isTaken)
        guard !taken.isEmpty, let predecessor, predecessor > 0 else { return taken.first }
        let own = descriptorTargets(below: predecessor)
        return taken.first { port in
            let table = "/proc/net/\(port.isUDP ? "udp" : "tcp")"
            let lines = [table, table + "6"].flatMap { SocketLine.all(in: SmallFile.text($0) ?? "") }
            return !lines.contains { UInt32($0.port) == port.published && own.contains("socket:[\($0.inode)]") }
        }
    }

    private static func isTaken(_ port: PortConfig) -> Bool {
        let number = UInt16(truncatingIfNeeded: port.published).bigEndian
        return (port.isOnAllAddresses ? ["0.0.0.0", "::"] : [port.address]).contains { text in
            var four = sockaddr_in()
            four.sin_family = sa_family_t(AF_INET)
            four.sin_port = number
            if unsafe inet_pton(AF_INET, text, &four.sin_addr) == 1 { return isInUse(four, AF_INET, isUDP: port.isUDP) }
            var six = sockaddr_in6()
            six.sin6_family = sa_family_t(AF_INET6)
            six.sin6_port = number
            return unsafe inet_pton(AF_INET6, text, &six.sin6_addr) == 1 && isInUse(six, AF_INET6, isUDP: port.isUDP)
        }
    }

    /// Any other error, such as an address that this host lacks, does not keep a task from starting or is left to its start.
    private static func isInUse<Address>(_ address: Address, _ family: Int32, isUDP: Bool) -> Bool {
        let kind = (isUDP ? SOCK_DGRAM : SOCK_STREAM).rawValue | SOCK_CLOEXEC.rawValue
        let descriptor = socket(family, Int32(kind), 0)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        // The lingering connections of an earlier server are no obstacle.
        if !isUDP { setOption(SO_REUSEADDR, level: SOL_SOCKET, of: descriptor) }
        if family == AF_INET6 { setOption(IPV6_V6ONLY, level: Int32(IPPROTO_IPV6), of: descriptor) }
        return unsafe withUnsafeBytes(of: address) { bytes in
            let start = unsafe bytes.baseAddress?.assumingMemoryBound(to: sockaddr.self)
            return unsafe bind(descriptor, start, socklen_t(bytes.count)) != 0 && errno == EADDRINUSE
        }
    }

    private static func setOption(_ option: Int32, level: Int32, of descriptor: Int32) {
        var isOn: Int32 = 1
        _ = unsafe setsockopt(descriptor, level, option, &isOn, socklen_t(MemoryLayout<Int32>.size))
    }

    /// The links in `/proc/PID/fd` of a process and of its descendants.
    private static func descriptorTargets(below first: Int32) -> Set<String> {
        var targets: Set<String> = []
        var ahead = ["\(first)"]
        for _ in 0..<mostProcesses {
            guard let pid = ahead.popLast() else { break }
            guard let descriptors = try? Folder("/proc/\(pid)/fd") else { continue }
            for entry in descriptors.entries() { targets.insert(descriptors.target(of: entry.name) ?? "") }
            for thread in (try? Folder("/proc/\(pid)/task").entries()) ?? [] {
                let children = SmallFile.text("/proc/\(pid)/task/\(thread.name)/children") ?? ""
                ahead += children.split(separator: " ").map { String($0) }
            }
        }
        return targets
    }
}
