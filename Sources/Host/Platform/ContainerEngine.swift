import Bytes
import Meanings
import Model

/// What only Docker or Podman can do for a node: images, volumes, and the containers that others have started.
///
/// A runner offers it as `Runner.containerEngine`, and a wrapper passes that on as a whole. On the loop's thread.
package protocol ContainerEngine: AnyObject {
    /// Why an engine that the node relies on has stopped working; `nil`: it works, or the node never had it.
    var fault: Fault? { get }
    /// The named volumes; `nil`: they are not listed yet.
    var volumes: NodeVolumes? { get }
    /// Why `volumes` is out of date although the engine answers; `nil`: it is not.
    var volumesFault: Fault? { get }
    /// `nil`: nobody looks after the images.
    var images: (any ImageKeeper)? { get }
    /// `nil`: the containers have no volumes.
    var unnamedVolumes: (any UnnamedVolumeKeeper)? { get }
    /// The targets that mounts keep, although their links are no longer followed.
    var keptLinks: [KeptLink] { get }
    /// Calls `done` once a new container would get the settings of the engine that answers now, and not those of one
    /// that has been restarted since. May answer inside the call.
    func refreshSettings(done: @escaping () -> Void)
    /// The host's IDs of user 0 and group 0 in a new container.
    var rootOwner: (uid: UInt32, gid: UInt32) { get }
    /// Asks the engine afresh; `nil`: it does not answer. May answer inside the call.
    func listPlaces(done: @escaping (EnginePlaces?) -> Void)
    /// Reports on all running containers, and examines those with these IDs. May answer inside the call.
    func surveyEngine(examining ids: Set<String>, done: @escaping (EngineSurvey) -> Void)
    /// Whether `tag` now names another image than `image` on this node. May answer inside the call.
    func hasMoved(_ tag: String, from image: String, done: @escaping (Bool) -> Void)
    /// Fetches the image that `launch` names, checks its processor, and tries its networks. Nothing but the image is left.
    func proveTask(
        _ launch: TaskLaunch, credentials: SecretBox?, done: @escaping (Result<PreparedTask, ProofFailure>) -> Void)
    /// Lets a preparation that waits for an image fail at once, since its task is no longer wanted.
    func abandonPreparation(of task: TaskID)
    /// Reports whether the task contains a program that was not started through this daemon; may answer inside the
    /// call.
    func findStrangers(in task: TaskID, done: @escaping (Bool) -> Void)
}

/// Why an engine could not start a task's successor.
package struct ProofFailure: Error, Equatable, Sendable {
    package var error: SystemError
    /// Whether the engine has the image, and the obstacle is a network or the image's processor.
    package var isNoPull: Bool

    package init(_ error: SystemError, isNoPull: Bool = false) {
        self.error = error
        self.isNoPull = isNoPull
    }
}

/// What a container engine knows about places.
package struct EnginePlaces: Sendable {
    /// The folder of each local volume.
    package var folders: [String: String] = [:]
    /// For volumes and paths: a running container that is not ours, and has it mounted writable.
    package var writers: [String: String] = [:]
    /// The places whose writer is a task of Docker Swarm.
    package var placesOfSwarm: Set<String> = []
    /// As `NodePlaces.keptDisk`.
    package var disk: UInt64 = 0
    package init() {}
}

extension EngineSurvey {
    /// The answer of a node without an engine.
    package static var noEngine: Self { Self(failure: Failure(.unavailable, "it has no container engine")) }
}

extension [any Runner] {
    /// A node has at most one engine.
    package var containerEngine: (any ContainerEngine)? { lazy.compactMap(\.containerEngine).first }
}
