import Model
import Wire

// A client says which stack an object belongs to by a label. These properties read that label, and are empty for an
// object outside any stack. Apply copies it into `Meta.stack` when the object is created.

extension StringMap {
    package var stack: String { self[StackLabel.namespace] ?? "" }
}

extension Service {
    package var labelledStack: String { spec?.labels.stack ?? "" }
}

extension Secret {
    package var labelledStack: String { spec?.labels.stack ?? "" }
}

extension Config {
    package var labelledStack: String { spec?.labels.stack ?? "" }
}

extension Network {
    var labelledStack: String { spec?.labels.stack ?? "" }
}
