import Model
import Wire

extension GrantLimits {
    /// A quarter of the tasks that a node can hold.
    package static let positionsPerNode = 256
    /// The secrets and configs of a node's folders, and the bytes of their specs, which every manager keeps.
    package static let filesPerNode = 4096
    package static let specBytesPerNode = 4 << 20
    /// A folder counts against its node's bounds for at least this long, which limits the entries that a node can cause.
    package static let countedMilliseconds: UInt64 = 10_000
    /// With the grant's name, a volume's name must fit into a file name.
    package static let volumeBytes = 128

    /// The consumers and failed versions in a folder's status, which stays below 2 KiB.
    package static let listed = 8
    static let consumerNameBytes = 96
}

extension GrantDemands {
    /// The demands that are heeded: valid, distinct, sorted, and not too many.
    package var bounded: GrantDemands {
        var demands = self
        demands.positions = Set(positions.prefix(GrantLimits.positionsPerNode).filter(\.isValid)).sorted()
        return demands
    }
}

extension FolderStatus {
    var bounded: FolderStatus {
        var status = self
        status.consumers = consumers.prefix(GrantLimits.listed).map {
            Consumer(name: $0.name.prefix(bytes: GrantLimits.consumerNameBytes), started: $0.started)
        }
        // The counts of all folders are added up.
        status.count = min(count, UInt64(UInt32.max))
        status.failure = failure.prefix(bytes: Limits.sentenceBytes / 2)
        status.recordedFault = recordedFault?.bounded
        status.failedWith = failedWith.prefix(GrantLimits.listed).map { given in
            var version = SourceVersion(given.source, given.version)
            version.attempt = given.attempt
            return version
        }
        status.unknown = UnknownFields()
        return status
    }
}
