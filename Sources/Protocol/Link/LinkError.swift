/// The reason why this end closes a channel. The peer learns at most a `Goodbye`.
package enum LinkError: Error, Equatable, Sendable {
    /// The first bytes are not those of a Conclave link.
    case notALink
    /// A version or suite that this end does not speak.
    case version(UInt8)
    /// The handle names no key here, or the peer does not have the key. The two cases are deliberately not told apart.
    case refused
    /// A handshake message or a record does not open.
    case damaged
    /// A length in the handshake exceeds its bound.
    case tooLarge
    /// The peer of an open channel has broken a limit.
    case exceeded(ChannelLimit)
    /// Framing that no encoder of ours writes.
    case malformed(String)
    /// The peer's certificate, or its row, does not allow the link.
    case unauthorised(String)
    /// The peer's certificate is from an entry that this manager has not applied.
    case tableBehind
    /// The peer does not read what it is sent.
    case unread
    /// This end built a message that is too large, or belongs on the other connection.
    case unsendable(type: UInt16, bytes: Int)
    /// Nothing was received for too long.
    case silent
    /// The connection ended without `Goodbye`.
    case cut
}

extension LinkError: CustomStringConvertible {
    /// The end of a sentence about the peer, for this node's log.
    package var description: String {
        switch self {
        case .notALink: "it does not speak this protocol"
        case .version(let version): "it speaks version \(version) of the protocol, which this node does not know"
        case .refused: "its key is not known here, or too many connections arrived at once"
        case .damaged: "its data can't be opened with the link's keys"
        case .tooLarge: "it sent more at once than is allowed"
        case .exceeded(let limit): "it broke a limit: \(limit)"
        case .malformed(let what): "it broke the protocol: \(what)"
        case .unauthorised(let why): why
        case .tableBehind: "this manager's table does not have its certificate yet"
        case .unread: "it is not reading the data sent to it"
        case .unsendable(let type, let bytes):
            "a message of type \(type) with \(bytes) bytes can't be sent to it; please report this"
        case .silent: "it was silent for too long"
        case .cut: "the connection was cut"
        }
    }
}
