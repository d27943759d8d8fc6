import Containers
import Model
import Wire

/// What a `VolumeKeeper` needs from a container engine and its disk. An answer may come inside the call.
package protocol VolumeEngine: AnyObject {
    func listVolumes(done: @escaping (Result<EngineVolumes, EngineError>) -> Void)
    /// Answers with `nil` if the task has no container.
    func describeContainer(of task: TaskID, done: @escaping (Result<ContainerMounts?, EngineError>) -> Void)
    func programRuns(_ task: TaskID) -> Bool
    func createVolume(_ mount: Mount, done: @escaping (EngineError?) -> Void)
    /// Answers with whether it is gone. An engine refuses while a container has the volume.
    func removeVolume(_ name: String, done: @escaping (Bool) -> Void)
    /// Answers with `nil` if the files can't be read. Their bytes are read only if their names and sizes are those of
    /// `volume.imageFiles`.
    func examineVolume(_ volume: KeptVolume, done: @escaping (VolumeContent?) -> Void)
    /// Finds the files that an image puts into a new volume at `target`; `nil`: they can't be read.
    func readFiles(ofImage image: String, at target: String, done: @escaping (FileDigest?) -> Void)
}

/// An engine's list of volumes.
package struct EngineVolumes {
    /// Of each volume, by its name.
    package var labels: [String: StringMap] = [:]
    /// The identity of the folder in which the engine keeps them; 0: it can't be seen.
    package var disk: UInt64 = 0
    package init() {}
}

/// What is mounted in a container that exists.
package struct ContainerMounts {
    /// The engine's ID of its image.
    package var image = ""
    package var created = Timestamp.zero
    /// The names of its volumes, by their paths in the container.
    package var volumes: [String: String] = [:]
    /// The paths of all its mounts.
    package var targets: [String] = []
    package init() {}
}

/// The regular files of a volume.
package struct VolumeContent: Sendable {
    package var files = FileDigest()
    package var bytes: UInt64 = 0
    /// The number of entries and blocks that had to be read.
    package var cost = 0
    package init() {}
}
