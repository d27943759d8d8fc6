import Bytes
import Wire

/// A value as the store keeps it: encrypted under a key of its own, which is wrapped by a payload key.
/// `ValueEnvelope` in `proto/sealing.proto`.
package struct ValueEnvelope: Message {
    package var suite: UInt32 = 0
    /// The epoch of the payload key.
    package var epoch: UInt32 = 0
    /// The commitment to the wrapping key; 32 bytes.
    package var commitment = Bytes()
    package var valueID = ValueID.none
    /// The value's key, sealed; 72 bytes.
    package var wrappedKey = Bytes()
    /// The padded value, sealed.
    package var ciphertext = Bytes()
    /// The epoch that `ciphertext` is bound to, once the key was wrapped again; 0: `epoch`.
    package var valueEpoch: UInt32 = 0
    /// A digest of the value and its secret's ID, keyed by a payload key; 16 bytes. Empty for a token.
    package var digest = Bytes()
    /// When the certificates in the value expire; 0: there is none.
    package var certificateEnd = Timestamp.zero
    /// The public half of a generated key pair; 32 bytes.
    package var publicKey = Bytes()
    /// Present if the value is a template.
    package var template: TemplateNames?
    /// When warnings about `certificate_end` start, based on the certificates' own lifetimes; 0: not known.
    package var certificateWarning = Timestamp.zero
    /// The key of `digest` is not a payload key, and never rotates. Level 14.
    package var hasLastingDigest = false
    package var unknown = UnknownFields()

    package init() {}

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    package mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint32(1, "suite", &suite)
        try coder.uint32(2, "epoch", &epoch)
        try coder.bytes(3, "commitment", &commitment)
        try coder.bytes(4, "value_id", &valueID)
        try coder.bytes(5, "wrapped_key", &wrappedKey)
        try coder.bytes(6, "ciphertext", &ciphertext)
        try coder.uint32(32, "value_epoch", &valueEpoch)
        try coder.bytes(33, "digest", &digest)
        try coder.uint64(34, "certificate_end", &certificateEnd)
        try coder.bytes(35, "public_key", &publicKey)
        try coder.message(40, "template", &template)
        try coder.uint64(41, "certificate_warning", &certificateWarning)
        try coder.bool(42, "has_lasting_digest", &hasLastingDigest)
        try coder.unknown(&unknown)
    }
}

extension ValueEnvelope {
    /// The payload epoch of an encoded envelope, read from its first bytes alone; 0: it is not an envelope of suite 1.
    package static func epoch(of encoded: Bytes) -> UInt32 {
        guard encoded.count > 8, encoded[0] == 0x08, encoded[1] == 1, encoded[2] == 0x10 else { return 0 }
        var epoch: UInt32 = 0
        for offset in 0..<5 {
            epoch |= UInt32(encoded[3 + offset] & 0x7f) &<< UInt32(7 * offset)
            if encoded[3 + offset] < 0x80 { break }
        }
        return epoch
    }

    /// The encoded envelope with another wrap; `nil`: the wrap is for another value.
    package static func applying(_ rewrap: Rewrap, to encoded: Bytes) -> Bytes? {
        guard var envelope = try? decode(encoded), envelope.valueID == rewrap.valueID else { return nil }
        if envelope.valueEpoch == 0 { envelope.valueEpoch = envelope.epoch }
        envelope.epoch = rewrap.epoch
        envelope.commitment = rewrap.commitment
        envelope.wrappedKey = rewrap.wrappedKey
        return envelope.encoded()
    }
}
