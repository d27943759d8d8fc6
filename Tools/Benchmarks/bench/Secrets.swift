import Bytes
import Model
import Wire

enum Secrets {
    /// Requests for new secrets of `count` bytes each.
    static func secret(_ count: Int) -> (Int) -> Operation {
        // Not a secret: bytes that don't compress to nothing.
        let value = SecretBox(
            unsafe SecretBytes(count: count) { buffer in
                for offset in 0..<buffer.count {
                    unsafe buffer[offset] = UInt8(truncatingIfNeeded: offset &* 167 &+ 13)
                }
            })
        return { number in
            let spec = SecretSpec { $0.name = "bench-\(number)" }
            let put = PutSecret {
                $0.spec = spec
                $0.value = value
            }
            return .putSecret(put)
        }
    }
}
