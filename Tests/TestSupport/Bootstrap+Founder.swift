import Bytes
import Model
import Wire

extension Bootstrap {
    /// The first command of a cluster that has one manager: `m1`, member 1.
    package static var founder: Bootstrap {
        let cluster = Cluster {
            $0.id = ClusterID(high: 1, low: 1)
            $0.level = FeatureLevel.own
            $0.keyringCommitment = Bytes([UInt8](repeating: 7, count: 32))
        }
        let node = Node {
            $0.id = NodeID(high: 1, low: 0)
            $0.name = "m1"
            $0.member = MemberID(1)
        }
        return Bootstrap {
            $0.cluster = cluster
            $0.node = node
        }
    }

    /// The same command as the version before wrote it.
    package static var formerFounder: Bootstrap {
        var bootstrap = founder
        bootstrap.cluster?.level = FeatureLevel.lowest
        return bootstrap
    }
}
