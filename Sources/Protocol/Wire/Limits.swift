/// The bounds of the wire, each with its reason.
public enum Limits {
    /// The data that a stream may send before its receiver gives more credit.
    public static let initialCredit = 256 * 1024
    /// A frame's payload from a manager or a client; we send at most `sentFrameBytes`.
    public static let frameBytes = 1 << 20
    /// A frame's payload from a worker, which has nothing large to say and may be hostile.
    public static let workerFrameBytes = 1 << 16
    /// The maximum that a sender puts into one frame: 1 ms at 1 Gbit/s, so that consensus never waits long behind it.
    public static let sentFrameBytes = 1 << 17
    /// One message in `MORE` frames: the largest secret, config or batch of entries with room to spare.
    public static let messageBytes = 1 << 21
    /// No longer a limit of the encoder; it stays for programs that name it.
    public static let notedLengths = 256
    /// The largest size that the encoding itself allows (a signed 32-bit length).
    public static let encodedBytes = Int(Int32.max)
    /// The nesting depth of messages below the outermost one, as in every other implementation; also of unknown groups.
    public static let depth = 100
    /// Elements that own memory (messages, strings, bytes, pairs of maps) in one decoded message. An empty one is two
    /// bytes on the wire but a few hundred in memory, so a bound on bytes is not enough.
    public static let elements = 1 << 16
    /// Bytes of fields that this version does not know, in one message.
    public static let unknownBytes = 1 << 16
    /// The length of a failure's or task status's text that a daemon sends or keeps; such a text may quote a whole
    /// request.
    public static let sentenceBytes = 1024
    /// A secret's value, 500 kB as in Docker Swarm (512,000 bytes), and 4 KiB for sealing and framing.
    public static let secretBytes = 512_000 + 4096
}
