// Below level 11 a store kept a fault as one text. The entry that reaches level 14 records what `EarlierTexts` reads from
// such a text beside it. The texts stay, and every reader gets the answer that it got before.
//
// A text that has no reason, subject or output gets no record. It is its own fault, and most are no faults at all, such as
// "update completed". So most objects stay equal, and need not be stored again.

extension StoredTask {
    /// Records the faults of the task and its folder, and the reason of its status message.
    package mutating func recordEarlierFaults() {
        guard var converted = status else { return }
        converted.recordEarlierFault()
        converted.folder?.recordEarlierFault()
        converted.recordedReason = converted.reason
        status = converted
    }
}

extension Service {
    /// Records why an update was paused or rolled back.
    package mutating func recordEarlierFaults() { updateStatus?.recordEarlierFault() }
}

extension Rollout {
    /// Records the faults of the rollout and of the tasks that it names.
    package mutating func recordEarlierFaults() {
        recordEarlierFault()
        for index in troubles.indices { troubles[index].recordEarlierFault() }
        for index in unreachable.indices { unreachable[index].recordEarlierFault() }
    }
}

extension Secret {
    /// Records the fault and the remark of the last rotation, and the faults of the versions' hooks.
    package mutating func recordEarlierFaults() {
        if var converted = rotation {
            converted.recordEarlierFault()
            if let remark = converted.remark, remark != Fault(text: converted.warning) {
                converted.recordedWarning = remark
            }
            rotation = converted
        }
        for index in versions.indices where versions[index].hook != nil { versions[index].hook?.recordEarlierFault() }
    }
}

extension Node {
    /// Records the faults of the engine and the networks, if a program below level 11 has described the node.
    package mutating func recordEarlierFaults() {
        guard let faults = description?.faults, description?.recordedFaults.isEmpty == true else { return }
        description?.recordedFaults = faults
    }
}

extension Explained {
    fileprivate mutating func recordEarlierFault() {
        guard recordedFault == nil, let fault, fault != Fault(text: self[keyPath: Self.fullText]) else { return }
        recordedFault = fault
    }
}
