// A document is a secret or config with a flat JSON object, each of whose keys becomes a variable. Its reference has the
// variable `*`, so it is scheduled, rolled out and kept from engines as any variable is. The spec does not know the keys:
// the agent reads them from each version, and writes one hidden file with all the variables.

extension FileTarget {
    /// In place of a variable's name.
    package static let everyKey = "*"

    package var isDocument: Bool { variable == Self.everyKey }
}

extension ProgramSpec {
    /// A program has at most one.
    package var document: SourceReference? {
        secrets.first { $0.target?.isDocument == true }.map(SourceReference.init)
            ?? configs.first { $0.target?.isDocument == true }.map(SourceReference.init)
    }
}
