/// The kind of a frame's body: the number that stands for a message on the wire. `proto/README.md` §3.1.
///
/// A new case compiles only once it has a row in `FrameType+Rows.swift` and a handler in `FrameRouter`.
@frozen
public enum FrameType: UInt16, CaseIterable, Sendable {
    /// Any number that this version does not know.
    case unknown = 0

    // MARK: The link itself

    case welcome = 1
    case goodbye = 2
    case ping = 3
    case pong = 4
    case credit = 5
    case failure = 6
    case enrolAnswer = 7
    case clusterKeys = 8
    case clusterKeysStored = 9
    case dialBulk = 10
    case clusterKeysWanted = 11
    case unlockAnswer = 12
    case holding = 13

    // MARK: Consensus

    case raft = 16
    case snapshotOffer = 17
    case snapshotChunk = 18
    case snapshotAnswer = 19

    // MARK: A worker's session

    case register = 32
    case registered = 33
    case redirect = 34
    case heartbeat = 35
    case heartbeatAnswer = 36
    case unregistered = 37
    case assignment = 38
    case assignmentApplied = 39
    case reportTasks = 40
    case reportTasksAnswer = 41
    case renewalDue = 42
    case renew = 43
    case renewed = 44
    case imageQuestion = 45
    case imageAnswer = 46

    // MARK: Programs inside tasks

    case execStart = 48
    case execInput = 49
    case execOutput = 50
    case execResize = 51
    case execSignal = 52
    case execExit = 53

    // MARK: Logs and resource usage of tasks

    case logsStart = 54
    case logsSource = 55
    case logsChunk = 56
    case logsEnd = 57
    case getUsage = 58
    case taskUsage = 59

    // MARK: Questions to a node

    case checkPaths = 61
    case pathReport = 62
    case surveyEngine = 66
    case engineSurvey = 67
    case getLastOutput = 68
    case lastOutput = 69

    // MARK: Backups and requests

    case backupChunk = 60
    case request = 64
    case reply = 65

    /// The type of a number from the wire.
    public init(number: UInt16) { self = FrameType(rawValue: number) ?? .unknown }
}
