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
    package var shownID: String { id.shownID }

    /// `uid:0@m1` for a process on a manager's host.
    package var shownActor: String { actor?.shown ?? "cluster" }
}
