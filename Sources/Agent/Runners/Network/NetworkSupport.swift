import Bytes
import Cryptography
import Glibc
import Model
import Platform
import Text
import Wire

/// What a daemon finds out about its host's networking once, when it starts. Nothing is made on the host for that.
package struct NetworkSupport {
    /// Without the routes, the engine's networks and the problems.
    private(set) var description = NodeNetwork()
    /// WireGuard's, in base64.
    private(set) var privateKey = ""
    /// In memory; it outlasts the daemon, but not the host.
    let folder: String

    /// - Parameter port: the UDP port of the tunnel.
    package init(isOn: Bool, runDirectory: String, port: UInt16, host: any Host) {
        folder = "\(runDirectory)/network"
        description.port = UInt32(port)
        description.unavailable = (isOn ? Self.lack() : "networking is turned off (conclaved --networking off)") ?? ""
        guard description.unavailable.isEmpty else { return }
        description.tunnelUnavailable = Self.lackOfTunnel(port: port) ?? ""
        do throws(SystemError) { try loadKey(host) } catch { description.unavailable = "\(error)" }
    }

    /// What the daemon's log says at the start; `nil`: nothing is lacking.
    package var warning: String? {
        if !description.unavailable.isEmpty {
            return "this node has no networks between hosts and no published ports: \(description.unavailable)"
        }
        return description.tunnelUnavailable.isEmpty
            ? nil : "this node's networks can't reach other hosts: \(description.tunnelUnavailable)"
    }

    private static func lack() -> String? {
        for (program, package) in [("nft", "nftables"), ("ip", "iproute2")] where HostPrograms.find(program) == nil {
            return "\(program) is not installed (package \(package))"
        }
        guard NetworkHelper.program != nil else { return "conclave-net is not installed beside conclaved" }
        return claimNamespace() ? nil : "another conclaved has the networks of this host"
    }

    private static func lackOfTunnel(port: UInt16) -> String? {
        guard port != 0 else { return "--listen names no port" }
        guard HostPrograms.find("wg") != nil else { return "WireGuard's wg is not installed (package wireguard-tools)" }
        let modules = "/lib/modules/" + (SmallFile.text("/proc/sys/kernel/osrelease") ?? "").filter { $0 != "\n" }
        let hasModule =
            unsafe access("/sys/module/wireguard", F_OK) == 0
            || ["modules.builtin", "modules.dep"].contains {
                SmallFile.text("\(modules)/\($0)")?.contains("/wireguard.ko") == true
            }
        guard !hasModule else { return nil }
        guard HostPrograms.find("wireguard-go") != nil else {
            return "the kernel has no WireGuard, and wireguard-go is not installed"
        }
        return unsafe access("/dev/net/tun", F_OK) == 0 ? nil : "the kernel has neither WireGuard nor /dev/net/tun"
    }

    /// Two daemons in one network namespace would fight over the same table and subnets. An abstract socket's name
    /// belongs to that namespace, and is held until this process ends.
    private static func claimNamespace() -> Bool {
        let socket = Glibc.socket(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        unsafe withUnsafeMutableBytes(of: &address.sun_path) { unsafe $0.copyBytes(from: "\0conclave-networks".utf8) }
        let isBound = unsafe withUnsafePointer(to: &address) {
            unsafe $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                unsafe bind(socket, $0, socklen_t(MemoryLayout<sockaddr_un>.size)) == 0
            }
        }
        if !isBound { close(socket) }
        return isBound
    }

    /// The key is drawn once in each boot: peers must know it while the daemon restarts and no manager answers.
    private mutating func loadKey(_ host: any Host) throws(SystemError) {
        let path = "\(folder)/key"
        if try host.files.status(folder) == nil { try host.files.makeDirectory(folder, mode: 0o700) }
        if try host.files.status(path)?.size != 32 {
            try host.files.remove(path)
            var generator = host.makeGenerator()
            try host.files.createSecret(path, AgreementKey(random: &generator).secret, mode: 0o600, uid: 0, gid: 0)
        }
        let bytes = try host.files.read(path, limit: 32)
        defer { bytes.wipe() }
        privateKey = Base64.text(bytes)
        description.publicKey = AgreementKey(secret: SecretBox(SecretBytes(copying: bytes))).publicKey.bytes
    }
}
