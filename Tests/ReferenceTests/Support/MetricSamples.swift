import Metrics
import Model
import Wire

/// Samples in which each kind of node reports every metric that it can.
enum MetricSamples {
    static var worker: ClusterSample {
        var sample = ClusterSample()
        sample.own = ClusterStatus { ($0.role, $0.counts) = (.worker, NodeCounts()) }
        return sample
    }

    static var managerWithoutLeader: ClusterSample {
        var sample = worker
        sample.own?.role = .manager
        return sample
    }

    static var leader: ClusterSample {
        var sample = managerWithoutLeader
        sample.cluster = ClusterStatus { ($0.members, $0.warnings) = ([MemberStatus()], ["a warning"]) }
        sample.nodes = [ShownNode { $0.node = Node() }]
        (sample.services, sample.grants) = ([ShownService()], [ShownService()])
        sample.sources = [SourceSummary(ShownSecret { ($0.secret, $0.using) = (rotatingSecret, 1) })]
        return sample
    }

    private static var rotatingSecret: Secret {
        let time = Timestamp(rawValue: 1_000_000_000)
        return Secret { secret in
            secret.spec = SecretSpec { $0.rotation = RotationSpec { $0.schedule = "30d" } }
            secret.versions = [StoredVersion { ($0.number, $0.expires) = (1, time) }]
            secret.rotation = RotationStatus { ($0.next, $0.last) = (time, time) }
        }
    }
}
