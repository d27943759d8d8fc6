import Meanings
import Model

extension ClusterSample {
    /// A set is counted once, under the name of its main secret.
    var rotationMetrics: [Metric] {
        let secrets = sources.compactMap { $0.object as? Secret }.filter { $0.rotation != nil }
        func each(_ value: (Secret) -> UInt64?) -> [Metric.Sample] {
            secrets.compactMap { secret in value(secret).map { Metric.Sample(["name": secret.name], $0) } }
        }
        return [
            Metric(
                "rotation_next_timestamp_seconds", "When the secret's next rotation is due.",
                each(\.nextRotation?.seconds)),
            Metric(
                "rotation_last_timestamp_seconds", "When a rotation last completed, or found the same content.",
                each(\.lastRotation?.seconds)),
            Metric(
                "rotation_failures", "Consecutive failed attempts to rotate the secret.",
                each { UInt64($0.rotation?.failures ?? 0) }),
            Metric(
                "rotation_overdue", "1 if the secret's rotation is ten minutes late, or its version has expired.",
                each { $0.isRotationOverdue(at: taken) ? 1 : 0 }),
        ]
    }
}
