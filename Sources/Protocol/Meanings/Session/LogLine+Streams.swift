import Model

extension LogLine {
    /// A longer line is split into pieces of this size, as in Docker.
    package static let longestBytes = 16 * 1024

    /// 0 for standard output, and 1 for standard error.
    package var stream: Int { error ? 1 : 0 }
}
