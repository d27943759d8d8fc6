import CSodium

/// The crypto library, initialised once.
package enum Sodium {
    private static let ready: Bool = {
        let answer = sodium_init()
        precondition(answer >= 0, "libsodium did not start: \(answer)")
        return true
    }()

    /// Initialises the library on the first call; every function of the module calls this.
    ///
    /// The process stops if the library can't start (no source of randomness), since nothing may run without it.
    @inline(__always)
    package static func ensureInitialized() {
        _ = ready
    }
}

/// The reason why an operation of this module refuses its input. It never reveals which byte, key or check failed.
package enum CryptographyError: Error, Equatable {
    /// A ciphertext, signature or padding was not made by the key's owner.
    case forged
    /// A public key of small order: an agreement with it would not be secret.
    case weakKey
    /// A text is not base32, or its checksum does not match.
    case text
}

// An empty buffer may have no address, but the library's declarations require one. Any non-null address will do, since
// nothing is read there.

extension UnsafeRawBufferPointer {
    /// The bytes as the pointer type that the library expects.
    @inline(__always)
    var octets: UnsafePointer<UInt8> {
        unsafe baseAddress?.assumingMemoryBound(to: UInt8.self) ?? UnsafePointer(bitPattern: 64)!
    }
}

extension UnsafeMutableRawBufferPointer {
    @inline(__always)
    var octets: UnsafeMutablePointer<UInt8> {
        unsafe baseAddress?.assumingMemoryBound(to: UInt8.self) ?? UnsafeMutablePointer(bitPattern: 64)!
    }
}
