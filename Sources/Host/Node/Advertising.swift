import Meanings
import Model
import Platform
import Store

/// Chooses the address at which other nodes reach this one, and warns if it is doubtful.
///
/// In this order: the address or interface that was asked for; the address that the daemon listens on; the host's only
/// address; the one of several that its routes use.
struct Advertising {
    struct Choice: Equatable {
        /// `host:port`.
        var address: String
        /// A warning for the user; empty: nothing is doubtful.
        var warning = ""
        /// Whether the host is a name without a dot, which no interface with an address has.
        var mayBeInterface = false
    }

    /// Where the daemon listens; `0.0.0.0` or `::` for every address.
    var listenHost: String
    var listenPort: UInt16
    /// This host's addresses, as `Sockets.addresses` lists them.
    var own: [HostAddress]
    /// This host's address on the route to the cluster, or on the default route; `nil`: there is no route.
    var routed: String?

    /// - Parameter requested: `host`, `host:port`, an interface's name instead of `host`, or empty.
    /// - Throws: `invalid` for an address that can't be dialled, or when there is none to choose.
    func chooseAddress(_ requested: String) throws(Failure) -> Choice {
        if !requested.isEmpty { return try checkAddress(requested) }
        guard SocketAddress.isWildcard(listenHost) else { return Choice(address: endpoint(listenHost)) }
        let hosts = usable.map(\.address)
        if hosts.count == 1 { return Choice(address: endpoint(hosts[0])) }
        guard !hosts.isEmpty else {
            throw Failure(
                .invalid, "could not choose an IP address to advertise: this host has none that other hosts can reach",
                try: "--advertise-addr 127.0.0.1 for a cluster on this host alone; "
                    + "start conclaved with --listen [::]:\(listenPort) if the host has only IPv6")
        }
        let list = hosts.joined(separator: ", ")
        guard let routed, hosts.contains(routed) else {
            throw Failure(
                .invalid, "could not choose an IP address to advertise: this host has several (\(list))",
                try: "--advertise-addr with the one that the other hosts can reach")
        }
        return Choice(
            address: endpoint(routed),
            warning: "this host has several addresses (\(list)) and advertises \(routed), which its routes use; "
                + "--advertise-addr chooses another")
    }

    private func checkAddress(_ requested: String) throws(Failure) -> Choice {
        guard case .tcp(var host, let port)? = SocketAddress(requested, defaultPort: listenPort), !host.isEmpty,
            port != 0,
            !SocketAddress.isWildcard(host)
        else {
            throw Failure(
                .invalid, "\(requested) is not an address that other hosts can connect to",
                try: "advertise this host's IP address, host name or network interface")
        }
        if let named = usable.first(where: { $0.interface == host }) { host = named.address }
        let address = SocketAddress.tcp(host: host, port: port)
        guard "\(address)".utf8.count <= StoreLimits.addressBytes else {
            throw Failure(
                .invalid, "an address has at most \(StoreLimits.addressBytes) bytes", try: "--advertise-addr host:port")
        }
        guard !address.isLoopback else { return Choice(address: "\(address)") }
        let isBareName = IPAddress(endpoint: host) == nil && !host.contains(".")
        return Choice(address: "\(address)", warning: addressWarning(host, port), mayBeInterface: isBareName)
    }

    /// Warns of an address that the daemon may not serve: correct behind a forwarded port, and otherwise a mistake.
    private func addressWarning(_ host: String, _ port: UInt16) -> String {
        let isNumeric = IPAddress(endpoint: host) != nil
        guard isNumeric || host.contains(".") else {
            return
                "\(host) is not a network interface with an address here, so every host must be able to resolve it as a host name"
        }
        if host.contains(":"), listenHost == "0.0.0.0" {
            return "this daemon listens on IPv4 only; restart conclaved with --listen [::]:\(listenPort)"
        }
        let isServed =
            SocketAddress.isWildcard(listenHost)
            ? !isNumeric || usable.contains { $0.address == host }
            : host == listenHost || !isNumeric && !SocketAddress.tcp(host: listenHost, port: 0).isLoopback
        guard !isServed || port != listenPort else { return "" }
        return "this daemon does not listen on \(SocketAddress.tcp(host: host, port: port)); "
            + "other hosts can reach it there only if that address is forwarded to \(endpoint(listenHost))"
    }

    /// A daemon that listens on 0.0.0.0 can't be reached over IPv6.
    private var usable: [HostAddress] { own.filter { listenHost != "0.0.0.0" || !$0.address.contains(":") } }

    private func endpoint(_ host: String) -> String { "\(SocketAddress.tcp(host: host, port: listenPort))" }
}
