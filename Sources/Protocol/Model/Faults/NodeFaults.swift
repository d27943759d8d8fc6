extension NodeDescription {
    /// What fails on the node now, also if an earlier release has described it.
    package var faults: [Fault] { level < FeatureLevel.problems ? EarlierTexts.faults(of: self) : recordedFaults }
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

extension NodeDescription {
    /// The problems that the node reports of itself.
    ///
    /// - Parameter journal: the command that shows its log.
    package func problems(of node: ProblemObject, try journal: String) -> [Problem] {
        let found = faults.map { fault in
            let (code, advice): (ProblemCode, String) =
                switch fault.reason {
                case .engineFailed:
                    (.engineDown, "start Docker or Podman on that host; conclaved diagnose there tests it")
                case .diskFailed: (.nodeDiskFailed, "make room for the daemon's state directory on that host")
                case .portRefused: (.nodePortRefused, "free the port on that host, or publish another")
                case .networkFailed, .linkFailed, .peerSilent: (.nodeNetworkFailed, "conclaved diagnose on that host")
                default: (.unclassified, journal)
                }
            return Problem(code, node, since: fault.since, fault, try: advice)
        }
        return found + warnings.map { Problem(.nodeUsers, node, Fault(text: $0), try: journal) }
    }
}
