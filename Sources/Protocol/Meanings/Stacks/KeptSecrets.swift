import Model
import Wire

extension SecretSpec {
    /// Whether a server may have been set up with the value that the stack generated. No server needs an application's key.
    package var isGeneratedForServer: Bool { isGeneratedOnce && marks().isEmpty }
}

extension Secret {
    /// Whether the cluster may have the only copy, since no file of its stack gives the value.
    package var isLabelledAsKept: Bool { spec?.labels[KeptSecret.label] != nil }

    /// Whether neither a driver nor the stack's files would bring the value back. A registry login can be made again.
    private var isInNoFile: Bool {
        guard spec?.labels[StackLabel.namespace] != nil, !isObtained, !traits.isOutsideReleases else { return false }
        return self[version: completed]?.isFromFile == false
    }

    /// Why the removal of its stack leaves the secret; `nil`: it does not.
    package var reasonToKeep: String? {
        if traits.keepsValue { return "it is a data key, without which its data can't be read" }
        guard isLabelledAsKept else {
            return isInNoFile ? "its value did not come from a file of the stack, and it may be the only copy" : nil
        }
        return spec?.isGeneratedOnce == true
            ? "it was generated once, and may open what a volume holds"
            : "the stack's last deploy called it external, and it may be the only copy"
    }

    /// The request that lets a secret outlive the stack that has made it; `nil`: none is needed.
    ///
    /// A deploy that gives the secret a value again replaces its labels, and so ends this.
    package func keepAsExternal(of stack: String) -> ReplaceSecret? {
        guard spec?.labels[StackLabel.namespace] == stack, !isLabelledAsKept else { return nil }
        return ReplaceSecret {
            $0.reference = id.description
            $0.labelsAdded[KeptSecret.label] = KeptSecret.external.rawValue
        }
    }
}
