extension String {
    /// The names in a path, without `.` and empty ones.
    ///
    /// The path is split by bytes, as the kernel splits it: a slash and a combining mark are one `Character`.
    package var pathParts: [String] {
        utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }.filter { $0 != "." }
    }
}
