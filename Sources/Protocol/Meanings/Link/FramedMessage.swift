import Bytes
import Model
import Wire

/// A whole message on a stream of a channel, however many frames carry it.
package struct FramedMessage: Equatable, Sendable {
    package var type: FrameType
    package var stream: UInt32
    package var flags: FrameFlags
    package var body: Bytes

    package init(type: FrameType, stream: UInt32, flags: FrameFlags, body: Bytes) {
        self.type = type
        self.stream = stream
        self.flags = flags
        self.body = body
    }

    /// The last message of a stream that ends with an error.
    package init(_ failure: Failure, stream: UInt32) {
        self.init(type: .failure, stream: stream, flags: [.end, .error, .response], body: failure.bounded.encoded())
    }

    /// Whether its sender will send nothing more on the stream.
    package var isLast: Bool { flags.contains(.end) }

    /// Wipes the body if it may hold a value or a token: for a message that nobody takes.
    package func wipeSecret() {
        if type.isSecret { body.wipe() }
    }
}

/// The number of an open channel in this process; never reused.
package typealias ChannelID = UInt64

/// One stream of one channel.
package struct StreamAddress: Hashable, Comparable, Sendable {
    package var channel: ChannelID
    package var stream: UInt32

    package init(channel: ChannelID, stream: UInt32) {
        self.channel = channel
        self.stream = stream
    }

    package static func < (left: Self, right: Self) -> Bool {
        (left.channel, left.stream) < (right.channel, right.stream)
    }
}
