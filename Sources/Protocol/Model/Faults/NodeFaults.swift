extension NodeDescription {
    /// What fails on the node now, also if an earlier release has described it.
    package var faults: [Fault] { earlier.storesFaultsAsText ? EarlierTexts.faults(of: self) : recordedFaults }
}

extension Node {
    /// The reported fault that keeps this node from running a task of `spec`; `nil`: there is none.
    package func fault(hindering spec: TaskSpec?) -> Fault? {
        description?.faults.first { fault in
            switch fault.reason {
            case .engineFailed: spec?.container != nil
            case .networkFailed: spec?.needsNodeNetwork == true
            default: fault.reason.isOfNode
            }
        }
    }
}

extension TaskSpec {
    fileprivate var needsNodeNetwork: Bool { !usesHostNetwork && !(networks.isEmpty && ports.isEmpty) }
}
