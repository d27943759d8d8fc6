import Model
import Wire

extension Service {
    /// Whether its tasks stay with their volumes and folders. The planner does not wait for level 14 to apply that to an
    /// older service, since nothing warns of a move any more.
    package var waitsForData: Bool { spec?.labels[VolumePolicy.label] != VolumePolicy.move.rawValue }
}
