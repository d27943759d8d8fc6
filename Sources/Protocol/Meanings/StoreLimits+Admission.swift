import Model

// The limits that apply does not read.

extension StoreLimits {
    /// Bytes of a node's name, as for a DNS name: it is stored in the identity file and in each version written via the
    /// node.
    package static let nodeNameBytes = 253
    /// Worker rows: more than the 10,000 sessions that a manager is built for, too few for a token to fill its memory.
    package static let workers = 16_384

    /// A node's address: a node name and a port.
    package static let addressBytes = nodeNameBytes + 6

    package static let handleBytes = 512

    /// The values of one set together: their envelopes must fit in one entry.
    package static let setBytes = 1_000_000

    /// A service's constraints and spread preferences, and the bytes of each: the leader checks all against every node.
    package static let constraints = 64
    package static let preferences = 8
    package static let placementBytes = 1024
    /// Mounts, and networks, of a task: each is work for its node's kernel or engine.
    package static let attachments = 256

    /// A node's description: all of it is kept in the log and in every manager's memory.
    package static let descriptionBytes = 16_384
    /// The names of a node's volumes, which are a part of its description.
    package static let volumeListBytes = 8192
    /// The names in `WatchedPlaces`; a node's answer must fit into its description.
    package static let watchedPlacesBytes = 8192

    /// The part of that list that may go to places which have no home, and are watched only for shares and other writers.
    package static let sharedPlacesBytes = 2048
    /// The unnamed volumes that specs mount by their names; every node is sent them all.
    package static let namedVolumes = 512

    /// The token of a CI job or a person; real ones have one or two kilobytes.
    package static let tokenBytes = 16 << 10

    /// The problems of one code in a status, which must fit into one message.
    package static let problemsPerCode = 32
}
