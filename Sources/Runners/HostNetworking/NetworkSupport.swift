import Bytes
import Cryptography
import Glibc
import HostAccess
import Model
import Platform
import Supervision
import Text

/// The networking features of a daemon's host, detected at the start and again while something is missing. Detection
/// changes nothing on the host.
package final class NetworkSupport {
    /// Without the routes, the engine's networks and the problems.
    private(set) var description = NodeNetwork()
    /// WireGuard's, in base64.
    private(set) var privateKey = ""
    /// In memory; it outlasts the daemon, but not the host.
    let folder: String
    private let isOn: Bool
    private var hasLock = false

    /// - Parameter port: the UDP port of the tunnel.
    package init(isOn: Bool, runDirectory: String, port: UInt16, host: any Host) {
        folder = "\(runDirectory)/network"
        self.isOn = isOn
        description.port = UInt32(port)
        description.unavailable = "networking is turned off (conclaved --networking off)"
        lookAgain(host)
    }

    /// The program `conclave`, which is installed beside the daemon.
    package static var client: String { HostPath.besideDaemon("conclave") ?? "conclave" }

    /// Starts networking if the missing prerequisites have since been installed.
    func lookAgain(_ host: any Host) {
        guard isOn, !description.unavailable.isEmpty else { return }
        description.unavailable = lack() ?? ""
        guard description.unavailable.isEmpty else { return }
        description.tunnelUnavailable = Self.lackOfTunnel(port: UInt16(description.port)) ?? ""
        do throws(SystemError) { try loadKey(host) } catch { description.unavailable = "\(error)" }
    }

    /// The warning for the daemon's log at the start; `nil`: nothing is missing.
    package var warning: String? {
        if !description.unavailable.isEmpty {
            return "this node has no networks between hosts and no published ports: \(description.unavailable)"
        }
        return description.tunnelUnavailable.isEmpty
            ? nil : "this node's networks can't reach other hosts: \(description.tunnelUnavailable)"
    }

    private func lack() -> String? {
        for (program, package) in [("nft", "nftables"), ("ip", "iproute2")] where HostPrograms.find(program) == nil {
            return "\(program) is not installed (package \(package))"
        }
        guard NetworkHelper.program != nil else { return "conclave-net is not installed beside conclaved" }
        hasLock = hasLock || NetworkLock.take(for: folder)
        return hasLock ? nil : "another conclaved has the networks of this host"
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

    /// The key is drawn once in each boot: peers must know it while the daemon restarts and no manager answers.
    private func loadKey(_ host: any Host) throws(SystemError) {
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
