import Model

extension GrantPosition {
    /// - Throws: `invalid`, with the rule for the name that is not valid.
    package func checkNames() throws(Failure) {
        guard !isValid else { return }
        let isOfVolume = GrantPosition(grant: grant).isValid
        let kind = isOfVolume ? "volume" : "grant"
        let bytes = isOfVolume ? GrantLimits.volumeBytes : StoreLimits.serviceNameBytes
        let marks = isOfVolume ? "-_." : "-_"
        throw Failure(
            .invalid, "the name of the \(kind) is not valid",
            try: "at most \(bytes) characters of [a-zA-Z0-9\(marks)], beginning with a letter or digit")
    }

    /// Whether a grant and a volume can have these names, which are then safe as parts of a path.
    package var isValid: Bool {
        Self.isName(grant, with: "-_", bytes: StoreLimits.serviceNameBytes)
            && (volume.isEmpty || Self.isName(volume, with: "-_.", bytes: GrantLimits.volumeBytes))
    }

    private static func isName(_ text: String, with marks: String, bytes: Int) -> Bool {
        (1...bytes).contains(text.utf8.count)
            && text.utf8.enumerated().allSatisfy { offset, unit in
                (0x30...0x39).contains(unit) || (0x61...0x7a).contains(unit | 0x20)
                    || offset > 0 && marks.utf8.contains(unit)
            }
    }
}
