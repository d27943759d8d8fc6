import Model

extension SourceVersion {
    /// The version that a signing key's name has with a suffix.
    package func keyVersion(at suffix: KeySuffix) -> UInt64 {
        let other =
            switch suffix {
            case .next: accepted?.coming ?? 0
            case .previous: accepted?.former ?? 0
            }
        return other == 0 ? version : other
    }

    package var isTemplate: Bool { templates.contains(version) }

    /// The version that the task's line of the ledger is about.
    package var offered: SourceVersion {
        guard next != 0 else { return self }
        var offered = self
        offered.version = next
        offered.next = 0
        if accepted != nil { offered.accepted = AcceptedKeys(former: version) }
        return offered
    }
}

extension HeldVersion {
    package var edition: Edition { Edition(version, accepted) }
}
