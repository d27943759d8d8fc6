/// A message that describes a failure twice: as a `Fault`, and as one text with the program's output in it.
///
/// The text is for administrators and for earlier releases. Everything else reads and writes `fault`.
package protocol Explained {
    static var fullText: WritableKeyPath<Self, String> { get }
    var recordedFault: Fault? { get set }
}

extension Explained {
    /// `nil`: nothing has failed.
    package var fault: Fault? {
        get { Fault(recorded: recordedFault, beside: self[keyPath: Self.fullText]) }
        set {
            self[keyPath: Self.fullText] = newValue?.revealed.abridged ?? ""
            recordedFault = newValue?.bounded
        }
    }

    /// Sets the fault in a stored object.
    package mutating func storeFault(_ new: Fault?, earlier: EarlierRules) {
        fault = new
        if earlier.storesFaultsAsText { recordedFault = nil }
    }

    /// Takes over the fault of a command. Its text stays as it is, since an audit record may be made of it (S13).
    package mutating func storeFault<Other: Explained>(of other: Other, after words: String = "", earlier: EarlierRules)
    {
        self[keyPath: Self.fullText] = (words + other[keyPath: Other.fullText]).abridged
        recordedFault = earlier.storesFaultsAsText ? nil : other.fault?.prefixed(words).bounded
    }
}

extension Fault {
    fileprivate init?(recorded: Fault?, beside fullText: String) {
        guard !fullText.isEmpty else { return nil }
        self = recorded ?? EarlierTexts.fault(fullText)
    }
}

extension TaskStatus: Explained {
    package static var fullText: WritableKeyPath<Self, String> { \.error }
}

extension TaskTrouble: Explained {
    package static var fullText: WritableKeyPath<Self, String> { \.reason }
}

extension Rollout: Explained {
    package static var fullText: WritableKeyPath<Self, String> { \.message }
}

extension RolloutProgress: Explained {
    package static var fullText: WritableKeyPath<Self, String> { \.message }
}

extension HookResult: Explained {
    package static var fullText: WritableKeyPath<Self, String> { \.error }
}

extension HookStatus: Explained {
    package static var fullText: WritableKeyPath<Self, String> { \.error }
}

extension RotationResult: Explained {
    package static var fullText: WritableKeyPath<Self, String> { \.error }
}

extension RotationStatus: Explained {
    package static var fullText: WritableKeyPath<Self, String> { \.error }
}

extension FolderStatus: Explained {
    package static var fullText: WritableKeyPath<Self, String> { \.failure }
}

extension UpdateStatus: Explained {
    package static var fullText: WritableKeyPath<Self, String> { \.message }
}

extension RotationStatus {
    /// The driver's remark, or why the last rotation's version is not in use.
    package var remark: Fault? { warning.isEmpty ? nil : recordedWarning ?? EarlierTexts.remark(warning) }

    package mutating func storeRemark(_ new: Fault?, earlier: EarlierRules = .none) {
        warning = new?.revealed.abridged ?? ""
        recordedWarning = earlier.storesFaultsAsText ? nil : new?.bounded
    }
}

extension HeldVersion {
    /// Why the task has not taken the version, with the last command's output; `nil`: nothing has failed.
    package var fault: Fault? {
        get {
            var fault = Fault(recorded: recordedFault, beside: error)
            if stage == .failed, let own = fault?.output { fault?.output = own.followed(by: commandOutput) }
            return fault
        }
        set {
            error = newValue?.revealed.abridged ?? ""
            recordedFault = newValue?.bounded
        }
    }
}
