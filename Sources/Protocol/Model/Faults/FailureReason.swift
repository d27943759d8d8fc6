import Wire

/// The exact cause of a failure, where programs must tell it from others with the same code.
@frozen
public struct FailureReason: WireEnum {
    public var rawValue: Int32
    @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }
    @inlinable public static var unspecified: FailureReason { FailureReason(rawValue: 0) }
    /// Another change came first.
    public static let staleRevision = FailureReason(rawValue: 1)
    /// The node was removed from the cluster.
    public static let nodeRemoved = FailureReason(rawValue: 2)
    /// The manager is locked, and expects the other managers to unlock it.
    public static let askingPeers = FailureReason(rawValue: 3)
    /// The request needs a manager, and the node is a worker.
    public static let workerAsked = FailureReason(rawValue: 4)
    /// The request needs a manager, and the node is in no cluster.
    public static let noManager = FailureReason(rawValue: 5)
    /// The node is in a cluster already.
    public static let alreadyInCluster = FailureReason(rawValue: 6)
    /// The node is in no cluster.
    public static let notInCluster = FailureReason(rawValue: 7)
    /// The last manager would leave its cluster.
    public static let lastManager = FailureReason(rawValue: 8)
    /// The join token is not valid.
    public static let invalidToken = FailureReason(rawValue: 9)
    /// The name breaks the rules for names.
    public static let invalidName = FailureReason(rawValue: 10)
    /// Another object has the name.
    public static let nameTaken = FailureReason(rawValue: 11)
    /// Another network has the name.
    public static let networkNameTaken = FailureReason(rawValue: 12)
    /// A service or grant uses the secret or config.
    public static let inUse = FailureReason(rawValue: 13)
    /// Another service has the published port.
    public static let portTaken = FailureReason(rawValue: 14)
    /// The node can't be removed without force.
    public static let nodeNotDown = FailureReason(rawValue: 15)
    /// The reference matches no object.
    public static let noSuchObject = FailureReason(rawValue: 16)
    /// The service whose tasks are asked for does not exist; see `subject`.
    public static let noSuchService = FailureReason(rawValue: 17)
    /// The driver is not installed.
    public static let noSuchDriver = FailureReason(rawValue: 18)
    public static let names: [(Int32, String)] = [
        (0, "FAILURE_REASON_UNSPECIFIED"),
        (1, "FAILURE_REASON_STALE_REVISION"),
        (2, "FAILURE_REASON_NODE_REMOVED"),
        (3, "FAILURE_REASON_ASKING_PEERS"),
        (4, "FAILURE_REASON_WORKER_ASKED"),
        (5, "FAILURE_REASON_NO_MANAGER"),
        (6, "FAILURE_REASON_ALREADY_IN_CLUSTER"),
        (7, "FAILURE_REASON_NOT_IN_CLUSTER"),
        (8, "FAILURE_REASON_LAST_MANAGER"),
        (9, "FAILURE_REASON_INVALID_TOKEN"),
        (10, "FAILURE_REASON_INVALID_NAME"),
        (11, "FAILURE_REASON_NAME_TAKEN"),
        (12, "FAILURE_REASON_NETWORK_NAME_TAKEN"),
        (13, "FAILURE_REASON_IN_USE"),
        (14, "FAILURE_REASON_PORT_TAKEN"),
        (15, "FAILURE_REASON_NODE_NOT_DOWN"),
        (16, "FAILURE_REASON_NO_SUCH_OBJECT"),
        (17, "FAILURE_REASON_NO_SUCH_SERVICE"),
        (18, "FAILURE_REASON_NO_SUCH_DRIVER"),
    ]
}

extension Failure {
    /// The exact cause, also of a failure that the previous release has sent without one.
    package var reason: FailureReason {
        recordedReason == .unspecified ? EarlierTexts.reason(of: self) : recordedReason
    }

    /// The same failure with its exact cause.
    package func because(_ reason: FailureReason, subject: String = "") -> Failure {
        var failure = self
        failure.recordedReason = reason
        failure.subject = subject
        return failure
    }
}
