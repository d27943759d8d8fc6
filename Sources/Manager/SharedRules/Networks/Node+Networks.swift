import Model
import Text

// Whether a node can take part in the networks that span the cluster.
//
// That depends on its host and its release, which the managers know only from the node's own description. Each check
// returns the reason in words, so that an error or a problem can show it.

extension Node {
    /// Whether the node has registered and is not drained. Not inlined: Swift 6.3's optimiser crashes on it in a loop.
    var mayGetTasks: Bool { @inline(never) get { hasRegistered && spec?.availability != .drain } }

    /// Whether the description is the node's own, and not the shorter one that it joined with.
    package var hasRegistered: Bool { description != nil && [.ready, .down].contains(status?.state) }

    /// Why the node can't run a task that has an address in a network of the cluster; `nil`: it can.
    package func lackOfNetworks(needsTunnel: Bool) -> String? {
        guard let network = description?.network else { return "its conclaved is older than 0.5.0" }
        let why = network.unavailable.isEmpty && needsTunnel ? network.tunnelUnavailable : network.unavailable
        return why.isEmpty ? nil : why.prefix(bytes: 200).printable
    }

    /// Why the node can't take its tunnel address from `pool`; `nil`: it can.
    @inline(never)
    package func lackOfPool(_ pool: Subnet) -> String? {
        guard pool != .usualNodePool, hasRegistered else { return nil }
        if Subnet(endpoint: address)?.overlaps(pool) == true {
            return "its own address is in the nodes' pool \(pool)"
        }
        return knowsPaths ? nil : "its conclaved is older than 0.9.0, and knows only \(Subnet.usualNodePool)"
    }

    /// Whether its version probes paths, and follows the cluster's `nodePool`.
    package var knowsPaths: Bool { @inline(never) get { !earlier.lacksAddressPools } }
}
