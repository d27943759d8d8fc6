/// The bounds of the store, each with its reason. The name and value bounds are Docker Swarm's.
package enum StoreLimits {
    /// Bytes of a secret's or config's name.
    package static let nameBytes = 64
    /// Bytes of a service's name: a DNS label.
    package static let serviceNameBytes = 63
    /// Manager rows: `status` and the answer to each heartbeat list them all.
    package static let managers = 64
    /// Roots that the cluster remembers: they all fit in a handshake message.
    package static let roots = 16
    /// Cluster keys that are named at once: they all fit in one sealed message.
    package static let keys = 512
    /// Limited tokens that are still valid; and tokens that are no longer valid, kept so that their holders learn why.
    package static let limitedTokens = 256
    package static let endedTokens = 64
    /// The life of a node's certificate.
    package static let certificateSeconds: ClosedRange<UInt64> = 3600...366 * 86_400
    /// A node's new claims in one event: thousands of events are remembered.
    package static let claimsBytes = 512
    /// A secret's value before it is sealed: less than this.
    package static let secretBytes = 512_000
    /// A secret's envelope: the padded value and the sealing overhead.
    package static let envelopeBytes = 640_000
    /// A config's data: less than this.
    package static let configBytes = 1_024_000
    /// Keys and values of an object's labels.
    package static let labelBytes = 65_536
    /// Versions kept of a secret by default, and the maximum that its spec may ask for.
    package static let versionsKept = 10
    package static let maxVersionsKept = 100
    /// Versions of a secret, including those that services pin: their list must fit in one record.
    package static let maxVersionsPinned = 1024
    /// A version's note, and the reason why its hook failed: all versions of a secret must fit in one record.
    package static let noteBytes = 256
    /// A driver's options and handle, which each version keeps; and the versions at which rotations stop, so that all of
    /// them fit in one record.
    package static let optionBytes = 4096
    package static let rotatedVersions = 128
    /// The seeds of one secret, and the members of its set: each is a file of every run.
    package static let seeds = 16
    package static let members = 32
    /// Ended rollouts that are remembered, and the tasks that each names as failed or as unreachable.
    package static let endedRollouts = 256
    /// One manager's report of its automatic backup: room for nine paths and a sentence.
    package static let automaticBackupBytes = 16 << 10
    package static let rolloutFailures = 16
    /// Positions that a rollout lists, which must fit in one record; all further ones form its last batch.
    package static let rolloutPositions = 32_768
    /// `DeployedVersion`s in the same record, shared evenly by the rollout's steps.
    package static let deployedVersions = 16_384
    /// Ranges of versions in an `Exposure`; and exposures beyond which those of a removed node are forgotten.
    package static let exposedRanges = 16
    package static let exposures = 1 << 20
    /// The time limit of a reaction's commands: a rollback waits for a command that is running.
    package static let reactionMilliseconds: UInt64 = 600_000
    /// All values and configs, as `ReplicatedStore.weight` counts them.
    package static let stateBytes = 1 << 30
    /// All specs and tasks, as `Footprint` counts them. A separate bound, so that no service can block a secret's
    /// update.
    package static let footprintBytes: UInt64 = 1 << 30
    /// Published ports of a service: each is a socket on every node.
    package static let ports = 4096
    /// Networks: every node with a task in one is sent all of them.
    package static let networks = 2048
    /// Requests remembered: at 5,000 a second the last 50 s, at 100 a second 43 min.
    package static let requests = 262_144
    /// Tasks of one service: a typing error must not fill the store.
    package static let replicas: UInt64 = 100_000
    /// Service users: the width of a node's range of user IDs.
    package static let userOrdinals: UInt32 = 65_536
    /// An image's name with its tag and digest.
    package static let imageBytes = 512
    /// A text with placeholders, and its result: neither may slow apply noticeably.
    package static let templateBytes = 4096
    package static let filledBytes = 16_384
    /// The results of all of one task's texts, intermediate results included: the task must still fit in a message.
    package static let filledTogetherBytes = 1 << 19
    /// The slots of one service whose places are watched, if each has its own.
    package static let watchedSlots: UInt64 = 32
    /// The kept volumes and the shares that a service remembers, and the bytes of each: they are a part of its row.
    package static let keptVolumes = 64
    package static let keptVolumeBytes = 2048
    /// The copies on other nodes that a home remembers.
    package static let refusedCopies = 32
    /// The removed nodes that are still awaited, and the bytes of each: they are a part of the cluster's row.
    package static let absentNodes = 128
    package static let absentNodeBytes = 4096
    /// The records of all unfinished moves from Docker Swarm: they are a part of the cluster's row.
    package static let moveBytes = 32_768
    /// Homes of volumes. Further volumes are found only by the nodes' reports.
    package static let volumeHomes = 65_536
    /// The secrets, volumes and paths that stacks are remembered to have had. The stack with the most loses its oldest.
    package static let pastUses = 65_536
    /// The slots of a new service whose volumes a command looks for.
    package static let shownSlots: UInt64 = 64
    /// Accepted problems, which are a part of the cluster's row.
    package static let acceptances = 256
    /// Including removed ones that are remembered.
    package static let users = 4096
    /// Of one user: permits, also ended ones; keys, of which a CI job gets one for each run; and open invitations.
    package static let permits = 256
    package static let userKeys = 512
    package static let invitations = 16
    /// Of one stack, and the stacks that have any.
    package static let allowances = 512
    package static let allowedStacks = 4096
    /// The unfinished deployments of one user.
    package static let userDeployments = 4

    /// A service's spec: two specs and a status must fit in one record, and one filled-in spec in a message.
    package static let specBytes = 1 << 20
    /// References to secrets and configs in one service.
    package static let references = 512
    /// A target's path below its directory, and one component of it.
    package static let targetBytes = 1024
    package static let componentBytes = 255
    /// Services, secrets and configs of one stack; deployments under way; and how long a deployment may take.
    package static let pieces = 2048
    package static let deployments = 16
    package static let stagedNanoseconds: UInt64 = 600_000_000_000
    /// The number of changes that a watcher may fall behind before it must list again.
    package static let watchedChanges = 16_384
    /// The audit trail, which is part of every snapshot: about 400,000 records. Beyond it the oldest are dropped early.
    package static let auditBytes = 32 << 20
    package static let auditDays: ClosedRange<UInt32> = 1...3660
    /// One record of a saved store: twice the largest entry, and room to spare.
    package static let recordBytes = 4 << 20
    /// Small records are put together into pieces of about this size.
    package static let pieceBytes = 1 << 16
    /// No piece is larger, whatever its records: a snapshot takes each piece in one write.
    package static let maxPieceBytes = 1 << 20
}
