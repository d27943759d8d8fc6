import Bytes

/// Services with a drawn mix of networks on two nodes, and a plain model of who reaches whom.
package struct IsolationCase: CustomStringConvertible {
    package struct Net: Hashable, Sendable {
        /// Its subnet is 10.N.0.0/24.
        package let number: Int
        package let isLocal: Bool
        package let isInternal: Bool
        package var name: String { "\(isLocal ? "local" : "overlay")\(isInternal ? "-internal" : "")\(number)" }
    }

    package struct Member: Equatable {
        package let number: Int
        /// 0 or 1.
        package let node: Int
        /// None: the engine's default bridge, or the network for ports.
        package var networks: [Net] = []
        /// It is in the network `none`.
        package var isCutOff = false
        package var publishesPort = false
        package var name: String { "s\(number)" }
    }

    package static let networks = [
        (false, false), (false, false), (false, true), (true, false), (true, false), (true, true),
    ]
    .enumerated().map { Net(number: $0 + 21, isLocal: $1.0, isInternal: $1.1) }

    package var services: [Member] = []

    package init(seed: UInt64, services count: Int) {
        var random = SplitMix(seed: seed)
        for number in 0..<count {
            var service = Member(number: number, node: number % 2)
            let kind = Int.random(in: 0..<12, using: &random)
            service.isCutOff = kind == 0
            if kind > 2 { service.networks = Array(Self.networks.shuffled(using: &random).prefix(kind % 3 + 1)) }
            service.publishesPort = kind != 0 && Int.random(in: 0..<4, using: &random) == 0
            services.append(service)
        }
    }

    /// Whether `asker` reaches the address that `server` has in `network`.
    package static func reaches(_ asker: Member, _ server: Member, in network: Net) -> Bool {
        asker.networks.contains(network) && (!network.isLocal || asker.node == server.node)
    }

    package static func reachesOutside(_ service: Member) -> Bool {
        !service.isCutOff && (service.networks.isEmpty || service.networks.contains { !$0.isInternal })
    }

    package var description: String {
        services.map {
            "\($0.name)@\($0.node) \($0.isCutOff ? ["none"] : $0.networks.map(\.name))\($0.publishesPort ? " port" : "")"
        }
        .joined(separator: "; ")
    }
}
