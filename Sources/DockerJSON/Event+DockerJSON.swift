import Bytes
import Model
import Text

extension ClusterEvent {
    /// The event as one flat object: the counterpart of a line of `docker events`, with field names of its own.
    package var dockerJSON: JSON {
        .object([
            "Index": JSON(index.rawValue), "Time": .string(shownTime), "Type": .string(type),
            "Event": .string(event), "ID": .string(shownID), "Name": .string(name),
            "State": .string(state), "Actor": .string(shownActor), "Claims": .string(claims),
        ])
    }

    package var shownTime: String { Moments.timestamp(Int64(clamping: time.rawValue)) }

    /// The object's ID; empty for the cluster itself.
    package var shownID: String {
        guard id.count == 16 else { return "" }
        return unsafe id.withUnsafeBytes { unsafe SecretID(bytes: $0) }.description
    }

    /// `uid:0@m1` for a process on a manager's host.
    package var shownActor: String {
        guard let actor else { return "cluster" }
        switch actor.kind {
        case .local: return "uid:\(actor.uid)@\(actor.host)"
        case .cluster: return "cluster"
        default: return actor.name.isEmpty ? actor.host : "\(actor.name)@\(actor.host)"
        }
    }
}
