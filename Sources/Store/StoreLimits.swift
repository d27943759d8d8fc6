/// The bounds of the store, each with its reason. Those of names and values are Docker Swarm's.
package enum StoreLimits {
    /// What this member understands: entries with a higher `min_level` are not applied.
    package static let level: UInt32 = 1
    /// Bytes of a secret's or config's name.
    package static let nameBytes = 64
    /// Bytes of a service's name: a DNS label.
    package static let serviceNameBytes = 63
    /// A node's name, as long as one of the DNS: it is in its identity's file, and in each version that was written there.
    package static let nodeNameBytes = 253
    /// Rows of workers: above the 10,000 sessions that a manager is made for, and a token can't fill its memory.
    package static let workers = 16_384
    /// Rows of managers: `status` and the answer to each heartbeat name them all.
    package static let managers = 64
    /// A node's new claims in one event: thousands of events are remembered.
    package static let claimsBytes = 512
    /// A node's address: such a name, and a port.
    package static let addressBytes = nodeNameBytes + 6
    /// A secret's value before it is sealed: less than this.
    package static let secretBytes = 512_000
    /// A secret's envelope: the padded value and what seals it.
    package static let envelopeBytes = 640_000
    /// A config's data: less than this.
    package static let configBytes = 1_024_000
    /// Keys and values of an object's labels.
    package static let labelBytes = 65_536
    /// Versions kept of a secret unless its spec says otherwise, and the most that it may say.
    package static let versionsKept = 10
    package static let versionsKeptMost = 100
    /// Versions of a secret, with those that services pin: their list is one record.
    package static let versionsPinnedMost = 1024
    /// All values and configs, as `ReplicatedStore.weight` counts them.
    package static let stateBytes = 1 << 30
    /// All specs and tasks, as `Footprint` counts them. A bound of its own: no service can keep a secret from being changed.
    package static let footprintBytes: UInt64 = 1 << 30
    /// Constraints and spread preferences of a service, and the bytes of each: the leader holds all against every node.
    package static let constraints = 64
    package static let preferences = 8
    package static let placementBytes = 1024
    /// Mounts, and networks, of a task: each is work for its node's kernel or engine.
    package static let attachments = 256
    /// Requests remembered: at 5,000 a second the last 50 s, at 100 a second 43 min.
    package static let requests = 262_144
    /// Tasks of one service: a typing error must not fill the store.
    package static let replicas: UInt64 = 100_000
    /// Service users: the width of a node's range of user IDs.
    package static let userOrdinals: UInt32 = 65_536
    /// An image's name with its tag and digest.
    package static let imageBytes = 512
    /// A text with placeholders, and what it may become: neither may cost apply a noticeable time.
    package static let templateBytes = 4096
    package static let filledBytes = 16_384
    /// What all texts of one task together may become, and what is made on the way: a task stays one that fits a message.
    package static let filledTogetherBytes = 1 << 19
    /// What a node says of itself: all of it is kept in the log and in every manager's memory.
    package static let descriptionBytes = 16_384

    /// A service's spec: two of them and a status make one record, and one with its placeholders filled in a message.
    package static let specBytes = 1 << 20
    /// References to secrets and configs in one service.
    package static let references = 512
    /// A target's path below its directory, and one component of it.
    package static let targetBytes = 1024
    package static let componentBytes = 255
    /// Services, secrets and configs of one stack; deployments under way; and how long one may take.
    package static let pieces = 2048
    package static let deployments = 16
    package static let stagedNanoseconds: UInt64 = 600_000_000_000
    /// Changes that a watcher may be behind before it must list anew.
    package static let watchedChanges = 16_384
    /// One record of a saved store: twice the largest entry, and room to spare.
    package static let recordBytes = 4 << 20
    /// Small records are put together into pieces of about this size.
    package static let pieceBytes = 1 << 16
    /// No piece is larger, whatever its records are: a snapshot takes it at once.
    package static let mostPieceBytes = 1 << 20
}
