import Linux
import Model

/// Hosts in network namespaces of their own, behind one switch that is a namespace too.
///
/// A bridge in the machine's own namespace would be subject to its firewall.
package final class NetworkHosts<E: Error> {
    /// Runs `/usr/sbin/ip` with these arguments to completion.
    package typealias IP = ([String]) throws(E) -> Void

    package let count: Int
    private let prefix: String
    private let subnet: String
    private let run: IP
    private var hub: String { "\(prefix)-sw" }

    /// Creates hosts 1 to `count`. If one can't be created, the others are removed again.
    ///
    /// - Parameters:
    ///   - prefix: the prefix of the namespaces' names; unique, so that two runs don't collide.
    ///   - subnet: the first three octets of the addresses.
    package init(_ prefix: String, subnet: String, count: Int, ip run: @escaping IP) throws(E) {
        self.prefix = prefix
        self.subnet = subnet
        self.count = count
        self.run = run
        do throws(E) {
            try ip("netns", "add", hub)
            try ip("-n", hub, "link", "add", "br0", "type", "bridge")
            try ip("-n", hub, "link", "set", "br0", "up")
            for host in 1...count { try make(host) }
        } catch {
            tearDown()
            throw error
        }
    }

    private func make(_ host: Int) throws(E) {
        let name = namespace(host)
        try ip("netns", "add", name)
        // From inside, since Debian's kernels refuse the name if the caller's own namespace has it.
        try ip("-n", name, "link", "add", "eth0", "type", "veth", "peer", "name", "p\(host)", "netns", hub)
        try ip("-n", hub, "link", "set", "p\(host)", "master", "br0", "up")
        try ip("-n", name, "addr", "add", "\(address(host))/24", "dev", "eth0")
        try ip("-n", name, "link", "set", "eth0", "up")
        try ip("-n", name, "link", "set", "lo", "up")
    }

    package func namespace(_ host: Int) -> String { "\(prefix)-h\(host)" }
    package func address(_ host: Int) -> String { "\(subnet).\(10 + host)" }

    /// Silently cuts a host off from all others.
    package func cut(_ host: Int) throws(E) { try ip("-n", hub, "link", "set", "p\(host)", "down") }
    package func heal(_ host: Int) throws(E) { try ip("-n", hub, "link", "set", "p\(host)", "up") }

    /// Silently drops the packets from one host to another; the other direction is unaffected.
    package func cut(from sender: Int, to receiver: Int) throws(E) {
        // Packets go to a MAC address that does not exist.
        try ip(
            "-n", namespace(sender), "neigh", "replace", address(receiver), "lladdr", "02:00:00:00:00:01", "dev",
            "eth0",
            "nud", "permanent")
    }

    package func heal(from sender: Int, to receiver: Int) throws(E) {
        try ip("-n", namespace(sender), "neigh", "del", address(receiver), "dev", "eth0")
    }

    package func tearDown() {
        for name in (1...count).map(namespace) + [hub] { try? ip("netns", "del", name) }
    }

    private func ip(_ words: String...) throws(E) { try run(words) }
}

extension NetworkHosts where E == Failure {
    /// Creates hosts for a program that has a loop.
    package convenience init(_ prefix: String, subnet: String, count: Int, on loop: Loop) throws(Failure) {
        try self.init(prefix, subnet: subnet, count: count) { words throws(Failure) in
            try loop.runToEnd(["/usr/sbin/ip"] + words)
        }
    }
}
