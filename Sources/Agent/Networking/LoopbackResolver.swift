import Meanings
import Model

/// Docker answers names at 127.0.0.11 in each container, and many configurations of nginx and HAProxy name that address.
/// Podman does not, so rules in the container's own network namespace lead it to our responder.
package enum LoopbackResolver {
    /// The command for a container whose program has the ID `pid`, and the address `own`.
    ///
    /// The ID may be another process's by the time the command runs, so it first looks for that address.
    package static func command(pid: Int32, own: IPv4Address, server: IPv4Address) -> HostCommand {
        let script =
            "ip -oneline address show to \(own) | grep -q . && nft -f - && "
            + "echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet"
        let rules = """
            table ip conclave {
             chain output { type nat hook output priority -110;
              ip daddr 127.0.0.11 meta l4proto { tcp, udp } th dport 53 dnat to \(server)
             }
             chain postrouting { type nat hook postrouting priority 90;
              oifname != "lo" ip saddr 127.0.0.0/8 masquerade
             }
             # Routing loopback addresses must not open them to the neighbours.
             chain early { type filter hook prerouting priority -300;
              iifname != "lo" ip daddr 127.0.0.0/8 drop
              iifname != "lo" ip saddr 127.0.0.0/8 drop
             }
            }

            """
        return HostCommand(["nsenter", "--net=/proc/\(pid)/ns/net", "sh", "-c", script], text: rules)
    }
}
