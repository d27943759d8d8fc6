import Model

extension ValueReader {
    /// The suffixes of a `path` that gives no access yet, but will without a new permit.
    package static let onceConfined = ", once the stack is confined"
    package static let onceResumed = ", once the user is resumed"
}
