/// The streams that Docker carries in one connection, unless the program has a terminal.
package enum OutputChannel: UInt8 {
    case output = 1
    case errors = 2
    /// The server's own error, at which a client stops and fails.
    case failure = 3

    package static let contentType = "application/vnd.docker.raw-stream"

    package func frame(_ data: some Collection<UInt8>, isRaw: Bool) -> [UInt8] {
        guard !isRaw else { return Array(data) }
        return [rawValue, 0, 0, 0] + [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: data.count >> $0) } + data
    }
}
