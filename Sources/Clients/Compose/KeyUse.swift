/// What the reader does with a key. The manual's reference is checked against these; see `Report.keyObserver`.
enum KeyUse: Hashable {
    case read
    /// The key's value is a mapping whose own keys are read.
    case readAsSection
    case ignored(reason: String)
    case refused(reason: String)
}
