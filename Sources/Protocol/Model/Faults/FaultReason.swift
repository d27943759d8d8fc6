import Wire

/// Why a task, a version or a node has failed, as far as programs tell the causes apart.
@frozen
public struct FaultReason: WireEnum {
    public var rawValue: Int32
    @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }
    @inlinable public static var unspecified: FaultReason { FaultReason(rawValue: 0) }
    /// The task's health check failed.
    public static let unhealthy = FaultReason(rawValue: 1)
    /// The program was ended by SIGHUP.
    public static let hangUp = FaultReason(rawValue: 2)
    /// A verification refused the version.
    public static let verifyFailed = FaultReason(rawValue: 3)
    /// The task could not be notified of the version.
    public static let onChangeFailed = FaultReason(rawValue: 4)
    /// The task's files can't be written again, and stay as they are.
    public static let filesKept = FaultReason(rawValue: 5)
    /// A user asked for the completed version again.
    public static let askedBack = FaultReason(rawValue: 6)
    /// A task did not return to the completed version.
    public static let rollbackFailed = FaultReason(rawValue: 7)
    /// A node that could take the task has no container engine.
    public static let noContainerRunner = FaultReason(rawValue: 8)
    /// The program was killed for lack of memory.
    public static let outOfMemory = FaultReason(rawValue: 9)
    /// The registry does not have the image, or does not show it to this login.
    public static let imageMissing = FaultReason(rawValue: 10)
    /// The container started, but its first process could not execute the program.
    public static let execFailed = FaultReason(rawValue: 11)
    /// A seed's new value was refused by a driver's server, or could not be tried there. Level 14.
    public static let seedUntried = FaultReason(rawValue: 12)
    /// The node's container engine does not answer, or starts no container.
    public static let engineFailed = FaultReason(rawValue: 16)
    /// The node's disk or run directory is full, or refuses writes.
    public static let diskFailed = FaultReason(rawValue: 17)
    /// The node can't connect tasks to networks.
    public static let networkFailed = FaultReason(rawValue: 18)
    /// The node lacks memory, processes or descriptors, or can't reach into the task.
    public static let hostFailed = FaultReason(rawValue: 19)
    /// The node with the task's volume is away, or it is not known which node has it.
    public static let volumeAway = FaultReason(rawValue: 20)
    /// Somebody has removed the task's container or network from the engine before it started, as a prune does.
    public static let pruned = FaultReason(rawValue: 21)
    /// The image has no variant for the node's processor, and the node has passed the task on.
    public static let wrongProcessor = FaultReason(rawValue: 22)
    /// An earlier run of the task's migration may go on, on a node that is silent.
    public static let nodeSilent = FaultReason(rawValue: 23)
    /// The node's tunnel gets no answer from another node.
    public static let peerSilent = FaultReason(rawValue: 32)
    /// The node can't open the published port in `subject`.
    public static let portRefused = FaultReason(rawValue: 33)
    /// The node can't set up one of its links or settings.
    public static let linkFailed = FaultReason(rawValue: 34)
    /// A firewall of the host drops the packets of the networks.
    public static let firewallDrops = FaultReason(rawValue: 35)
    /// The node's probes are lost for no cause that it knows. `subject` is the other node's ID, if there is one.
    public static let pathBroken = FaultReason(rawValue: 36)
    /// A route or routing rule of the host leads the packets of the networks elsewhere.
    public static let wrongRoute = FaultReason(rawValue: 37)
    /// Only small packets get through to another node.
    public static let packetsTooLarge = FaultReason(rawValue: 38)
    /// The container engine's own firewall rules are gone.
    public static let engineRulesLost = FaultReason(rawValue: 39)
    /// Docker blocks other nodes' traffic to a network that an earlier version of Docker created.
    public static let bridgeClosed = FaultReason(rawValue: 40)
    /// Tasks from before an upgrade reach more than their networks allow. `subject` is their service, if they have one.
    public static let notIsolated = FaultReason(rawValue: 41)
    /// The host has a route of its own in the range of the nodes' addresses. `subject` is a range that it does not use.
    public static let rangeOverlaps = FaultReason(rawValue: 42)
    /// Many of the node's probes are lost. `subject` is the other node's ID, if there is one.
    public static let packetLoss = FaultReason(rawValue: 43)
    /// The disk of the folder in `subject` has little room left.
    public static let diskFilling = FaultReason(rawValue: 44)
    /// The same, with almost none.
    public static let diskNearlyFull = FaultReason(rawValue: 45)
    /// The node's container engine answers, but does not list its volumes.
    public static let volumesUnlisted = FaultReason(rawValue: 46)
    /// A proxy of the service in `subject` has the engine's own socket instead of a gateway.
    public static let proxyBlind = FaultReason(rawValue: 47)
    public static let names: [(Int32, String)] = [
        (0, "FAULT_REASON_UNSPECIFIED"),
        (1, "FAULT_REASON_UNHEALTHY"),
        (2, "FAULT_REASON_HANG_UP"),
        (3, "FAULT_REASON_VERIFY_FAILED"),
        (4, "FAULT_REASON_ON_CHANGE_FAILED"),
        (5, "FAULT_REASON_FILES_KEPT"),
        (6, "FAULT_REASON_ASKED_BACK"),
        (7, "FAULT_REASON_ROLLBACK_FAILED"),
        (8, "FAULT_REASON_NO_CONTAINER_RUNNER"),
        (9, "FAULT_REASON_OUT_OF_MEMORY"),
        (10, "FAULT_REASON_IMAGE_MISSING"),
        (11, "FAULT_REASON_EXEC_FAILED"),
        (12, "FAULT_REASON_SEED_UNTRIED"),
        (16, "FAULT_REASON_ENGINE_FAILED"),
        (17, "FAULT_REASON_DISK_FAILED"),
        (18, "FAULT_REASON_NETWORK_FAILED"),
        (19, "FAULT_REASON_HOST_FAILED"),
        (20, "FAULT_REASON_VOLUME_AWAY"),
        (21, "FAULT_REASON_PRUNED"),
        (22, "FAULT_REASON_WRONG_PROCESSOR"),
        (23, "FAULT_REASON_NODE_SILENT"),
        (32, "FAULT_REASON_PEER_SILENT"),
        (33, "FAULT_REASON_PORT_REFUSED"),
        (34, "FAULT_REASON_LINK_FAILED"),
        (35, "FAULT_REASON_FIREWALL_DROPS"),
        (36, "FAULT_REASON_PATH_BROKEN"),
        (37, "FAULT_REASON_WRONG_ROUTE"),
        (38, "FAULT_REASON_PACKETS_TOO_LARGE"),
        (39, "FAULT_REASON_ENGINE_RULES_LOST"),
        (40, "FAULT_REASON_BRIDGE_CLOSED"),
        (41, "FAULT_REASON_NOT_ISOLATED"),
        (42, "FAULT_REASON_RANGE_OVERLAPS"),
        (43, "FAULT_REASON_PACKET_LOSS"),
        (44, "FAULT_REASON_DISK_FILLING"),
        (45, "FAULT_REASON_DISK_NEARLY_FULL"),
        (46, "FAULT_REASON_VOLUMES_UNLISTED"),
        (47, "FAULT_REASON_PROXY_BLIND"),
    ]
}

extension FaultReason {
    /// Whether the node is to blame. Such a fault is not a verdict on a value or a spec.
    package var isOfNode: Bool {
        [.engineFailed, .diskFailed, .networkFailed, .hostFailed, .volumeAway, .pruned, .wrongProcessor, .nodeSilent]
            .contains(self)
    }
}

extension FaultReason: Hashable {}
