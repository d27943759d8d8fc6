import Wire

extension ClusterSpec {
    /// Clouds, engines and people prefer the low end of 10.0.0.0/8.
    private static let usualPools = ["10.192.0.0/10", "10.128.0.0/10", "10.0.0.0/9", "100.64.0.0/10"]

    package var effectiveAddressPools: [Subnet] {
        (addressPools.isEmpty ? Self.usualPools : addressPools).compactMap { Subnet($0) }
    }

    /// A /19 has room for 7,934 tasks and services. An operator's pool is smaller, and gets Swarm's /24.
    package var effectiveSubnetPrefix: UInt32 { subnetPrefix != 0 ? subnetPrefix : addressPools.isEmpty ? 19 : 24 }

    package var effectiveNodePool: Subnet { Subnet(nodePool) ?? .usualNodePool }
}

extension ChangeCluster {
    package var concernsPools: Bool { !addressPools.isEmpty || subnetPrefix != 0 || !nodePool.isEmpty }
}

extension NodeNetwork {
    /// The host's own route that the nodes' addresses would hide. Proxies with made-up addresses take all of 198.18.0.0/15.
    package func route(hiddenBy pool: Subnet) -> String? { route(overlapping: pool, widest: 15) }

    /// The host's own route that a network with this subnet would hide, in words; `nil`: there is none.
    ///
    /// A route that is wider than the subnet and than any single link, such as a site's `10.0.0.0/8`, stays in force
    /// for all other addresses, and is no obstacle.
    package func route(overlapping subnet: Subnet, widest: UInt32 = 16) -> String? {
        for route in routes {
            let words = route.split(separator: " ")
            guard let own = words.first.flatMap({ Subnet($0) }), own.overlaps(subnet),
                own.prefix >= min(subnet.prefix, widest)
            else { continue }
            return words.count > 1 ? "\(own) on \(words[1])" : "\(own)"
        }
        return nil
    }
}
