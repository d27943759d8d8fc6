/// A limit that a peer has broken. The `Goodbye` names it with its size, so that the author of a client need not guess.
package enum ChannelLimit: Equatable, Sendable {
    case recordBytes(Int)
    case frameBytes(Int)
    case streamedBytes(Int)
    case messageBytes(Int)
    case messageParts(Int)
    case unfinishedMessages(Int)
    case unfinishedBytes(Int)
}

extension ChannelLimit: CustomStringConvertible {
    package var description: String {
        switch self {
        case .recordBytes(let most): "a record must hold 1 to \(most) bytes"
        case .frameBytes(let most): "a frame may have at most \(most) bytes"
        case .streamedBytes(let most): "a streamed message may have at most \(most) bytes"
        case .messageBytes(let most): "a message may have at most \(most) bytes"
        case .messageParts(let most): "a message may have at most \(most) frames"
        case .unfinishedMessages(let most): "at most \(most) messages may be unfinished"
        case .unfinishedBytes(let most): "unfinished messages may have at most \(most) bytes together"
        }
    }
}
