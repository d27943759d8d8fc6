extension RolloutState {
    public var hasEnded: Bool { self == .completed || self == .rolledBack || self == .superseded }

    /// Whether the rollout still heads for its new versions, even if it waits.
    package var isForward: Bool { self != .unspecified && self != .rollingBack && !hasEnded }

    /// The state for people; empty: there is no rollout.
    public var word: String {
        switch self {
        case .staged: "staged"
        case .preparing: "preparing"
        case .running: "running"
        case .monitoring: "monitoring"
        case .paused: "paused"
        case .rollingBack: "rolling back"
        case .completed: "completed"
        case .rolledBack: "rolled back"
        case .superseded: "superseded"
        default: ""
        }
    }
}

extension Fault {
    /// Why a rollout is rolled back when a user asks for the old version. Earlier releases compare the text.
    package static let askedBack = Fault(.askedBack, text: "the completed version was asked for again")
}

extension Rollout {
    /// The names of the first secrets and configs, for people.
    public var name: String {
        steps.prefix(3).map(\.name).joined(separator: ",") + (steps.count > 3 ? ",…" : "")
    }

    package var pace: UpdateConfig { spec?.pace ?? UpdateConfig() }

    /// Drops the lists that grow with the cluster.
    package mutating func forgetBatches() {
        batches = []
        reached = []
        for index in steps.indices { steps[index].deployed = [] }
    }

    /// The batch that has reached a position; `nil`: none has.
    package func batch(of position: RolloutPosition) -> RolloutBatch? {
        guard !reached.isEmpty, let listed = listed(position) ?? listed(RolloutPosition(allOf: position.serviceID))
        else {
            return reachesAll ? batches.last : nil
        }
        return Int(listed.batch) < batches.count ? batches[Int(listed.batch)] : nil
    }

    private func listed(_ position: RolloutPosition) -> RolloutPosition? {
        let index = insertionIndex(of: position)
        return index < reached.count && !(position < reached[index]) ? reached[index] : nil
    }

    /// The index in `reached` that has or would have the position.
    package func insertionIndex(of position: RolloutPosition) -> Int {
        var low = 0
        var high = reached.count
        while low < high {
            let middle = (low + high) / 2
            if reached[middle] < position { low = middle + 1 } else { high = middle }
        }
        return low
    }
}

extension RolloutStep {
    package func version(deployedWith service: ServiceID) -> UInt64? {
        deployed.first { $0.serviceID == service }?.version
    }
}

extension RolloutPosition {
    @inlinable package init(_ task: borrowing StoredTask) {
        self.init()
        serviceID = task.serviceID
        slot = task.slot
        nodeID = task.boundNode
        volume = task.volume
    }

    /// Stands for every position of a service, including those that it gets later.
    package init(allOf service: ServiceID) {
        self.init()
        serviceID = service
    }

    /// Orders positions, whatever their batches.
    package static func < (left: Self, right: Self) -> Bool {
        (left.serviceID, left.slot, left.nodeID, left.volume) < (
            right.serviceID, right.slot, right.nodeID, right.volume
        )
    }
}
