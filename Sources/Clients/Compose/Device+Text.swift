import Model

extension Device {
    /// Reads `PATH[:TARGET][:PERMISSIONS]`; the manager checks the parts.
    package init(text: String) {
        self.init()
        var parts = text.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false).map(String.init)
        source = parts.removeFirst()
        if parts.count == 2 || parts.first?.hasPrefix("/") == true { target = parts.removeFirst() }
        permissions = parts.first ?? ""
    }
}
