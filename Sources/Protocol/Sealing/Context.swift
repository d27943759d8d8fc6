import Bytes
import Wire

/// The data that a ciphertext is bound to: a domain, then fields of fixed size, numbers big-endian.
struct Context {
    private var array: [UInt8] = []

    init(_ domain: StaticString) {
        array.reserveCapacity(96)
        unsafe array += UnsafeBufferPointer(start: domain.utf8Start, count: domain.utf8CodeUnitCount)
    }

    var bytes: Bytes { Bytes(array) }

    consuming func with(_ id: some FixedBytes) -> Context {
        unsafe id.withUnsafeBytes { unsafe array.append(contentsOf: $0) }
        return self
    }

    consuming func with(_ number: some FixedWidthInteger) -> Context {
        unsafe withUnsafeBytes(of: number.bigEndian) { unsafe array.append(contentsOf: $0) }
        return self
    }

    consuming func with(_ bytes: Bytes) -> Context {
        array.append(contentsOf: bytes)
        return self
    }
}
