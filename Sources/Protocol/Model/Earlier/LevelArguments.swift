// For callers outside apply that still name a level. Delete this file once none does.

extension Explained {
    package mutating func storeFault<Other: Explained>(of other: Other, level: UInt32) {
        storeFault(of: other, earlier: EarlierRules(level: level))
    }
}

extension RotationStatus {
    package mutating func storeRemark(_ new: Fault?, level: UInt32) {
        storeRemark(new, earlier: EarlierRules(level: level))
    }
}

extension TaskSpec {
    package mutating func keepOneOffRequests(of held: TaskSpec?, level: UInt32) {
        keepOneOffRequests(of: held, earlier: EarlierRules(level: level))
    }
}
