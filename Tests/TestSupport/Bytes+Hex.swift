import Bytes

extension Bytes {
    /// The bytes that `hex` spells. Precondition: `hex` is valid hexadecimal.
    package init(hex: String) {
        guard let bytes = Hex.bytes(hex) else { preconditionFailure("\(hex) is not hexadecimal") }
        self.init(bytes)
    }
}
