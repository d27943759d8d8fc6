import Bytes
import Wire

/// The user's settings for a config. `ConfigSpec` in `proto/model.proto`.
@frozen
public struct ConfigSpec: Message {
    public var name = ""
    public var labels = StringMap()
    public var templating: Driver?
    /// Versions kept; 0: ten.
    public var keep: UInt32 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "name", &name)
        try coder.map(2, "labels", &labels)
        try coder.message(3, "templating", &templating)
        try coder.uint32(4, "keep", &keep)
        try coder.unknown(&unknown)
    }
}

/// A named file that may be read back. `Config` in `proto/model.proto`.
@frozen
public struct Config: Message {
    public var id = ConfigID.none
    public var meta: Meta?
    public var spec: ConfigSpec?
    /// The content of the version in use; 1 … 1,023,999 bytes.
    public var data = Bytes()
    /// Ascending.
    public var versions: [StoredVersion] = []
    public var standing: Standing?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.message(2, "meta", &meta)
        try coder.message(3, "spec", &spec)
        try coder.bytes(4, "data", &data)
        try coder.messages(5, "versions", &versions)
        try coder.message(6, "standing", &standing)
        try coder.unknown(&unknown)
    }
}
