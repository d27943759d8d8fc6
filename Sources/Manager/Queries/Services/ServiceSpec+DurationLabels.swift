import Meanings
import Model
import Text
import Wire

// Docker's specs have no fields for how long a stopping task may drain its connections, or for how long new connections
// wait during a restart. So a service states these times in labels, which this file reads.

extension ServiceSpec {
    package static let drainLabel = "conclave.drain"

    /// The drain time that the service's label states; `nil`: none, or no valid one.
    package var statedDrainMilliseconds: UInt64? { milliseconds(inLabel: Self.drainLabel) }

    /// How long connections are held while a task is replaced.
    package var holdMilliseconds: UInt64 { milliseconds(inLabel: Handover.label) ?? Handover.usualMilliseconds }

    /// The duration in a label; `nil`: the label is absent, or is not a duration from 0s to 1h.
    package func milliseconds(inLabel key: String) -> UInt64? {
        guard let text = labels[key], let nanoseconds = try? Moments.read(duration: text),
            (0...3_600_000_000_000).contains(nanoseconds)
        else { return nil }
        return UInt64(nanoseconds / 1_000_000)
    }
}
