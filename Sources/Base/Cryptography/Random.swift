import Bytes
import CSodium
import Synchronization

/// The kernel's randomness; in a simulation, a stream derived from a seed.
package struct SecureGenerator: RandomNumberGenerator, Sendable {
    /// `nil`: the kernel's randomness is used.
    private var seed: UInt64?
    private var drawn: UInt64 = 0

    private var stock: Stock?

    /// Random bytes in locked memory. Copies of a generator share the count, so no byte is handed out twice.
    private final class Stock: Sendable {
        let bytes: SecretBytes
        let taken = Atomic(0)

        init(_ bytes: consuming SecretBytes) { self.bytes = bytes }
    }

    package init() {}

    /// For simulations only: the seed reveals every value that is drawn.
    package init(insecureSeed seed: UInt64) { self.seed = seed }

    /// Fetches the next `count` bytes, at least 1, in one system call. They stay in memory as long as the generator, which
    /// should end with the work at hand.
    package mutating func prefetch(_ count: Int) {
        stock = nil
        stock = Stock(Random.secret(count, from: &self))
    }

    package mutating func next() -> UInt64 {
        var word: UInt64 = 0
        unsafe withUnsafeMutableBytes(of: &word) { unsafe fill($0) }
        return word
    }

    /// Fills `buffer`, which is not empty, in one call.
    fileprivate mutating func fill(_ buffer: UnsafeMutableRawBufferPointer) {
        if let stock {
            let (start, end) = stock.taken.add(buffer.count, ordering: .relaxed)
            if end <= stock.bytes.count {
                return unsafe stock.bytes.borrow { unsafe buffer.copyMemory(from: .init(rebasing: $0[start..<end])) }
            }
        }
        Sodium.ensureInitialized()
        guard let seed else { return unsafe randombytes_buf(buffer.baseAddress!, buffer.count) }
        drawn += 1
        unsafe withUnsafeBytes(of: (seed, drawn, 0 as UInt64, 0 as UInt64)) { seed in
            unsafe randombytes_buf_deterministic(buffer.baseAddress!, buffer.count, seed.octets)
        }
    }
}

/// Fills buffers with random bytes. Every function takes its generator, so that a simulation can repeat a run.
package enum Random {
    /// Fills `buffer`; with `SecureGenerator`, in one call.
    @specialized(where G == SecureGenerator)
    package static func fill<G: RandomNumberGenerator>(
        _ buffer: UnsafeMutableRawBufferPointer, from generator: inout G
    ) {
        guard buffer.count > 0 else { return }
        if var secure = generator as? SecureGenerator {
            unsafe secure.fill(buffer)
            if let advanced = secure as? G { generator = advanced }
            return
        }
        var offset = 0
        while offset < buffer.count {
            var word = generator.next().littleEndian
            unsafe withUnsafeBytes(of: &word) { word in
                let count = min(8, buffer.count - offset)
                unsafe UnsafeMutableRawBufferPointer(rebasing: buffer[offset..<offset + count])
                    .copyMemory(from: UnsafeRawBufferPointer(rebasing: word[..<count]))
            }
            offset += 8
        }
    }

    /// `count` random bytes that are not secret, such as a nonce.
    package static func bytes(_ count: Int, from generator: inout some RandomNumberGenerator) -> Bytes {
        var array = [UInt8](repeating: 0, count: count)
        unsafe array.withUnsafeMutableBytes { unsafe fill($0, from: &generator) }
        return Bytes(array)
    }

    /// A new secret of `count` bytes, at least 1, such as a key.
    package static func secret(_ count: Int, from generator: inout some RandomNumberGenerator) -> SecretBytes {
        unsafe SecretBytes(count: count) { unsafe fill($0, from: &generator) }
    }
}
