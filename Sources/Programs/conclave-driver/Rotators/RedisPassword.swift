import Bytes
import Cryptography
import DriverContract

/// The passwords that the driver gives Redis. Redis knows nothing of a password but its hash, so the driver chooses
/// passwords whose hashes share a prefix.
enum RedisPassword {
    static let handleDigits = 16
    private static let hashMark = "c1a"
    private static let length = LoginContract.passwordLength

    static func invent() -> String {
        var password = Array(Login.randomText(length).utf8)
        // Counting through the last letters leaves over 160 bits.
        while !isMarked(hash: hash(password)) {
            guard let index = password.lastIndex(where: { $0 != UInt8(ascii: "z") }) else { break }
            password[index] = password[index] < UInt8(ascii: "a") ? UInt8(ascii: "a") : password[index] + 1
            for later in password.indices.dropFirst(index + 1) { password[later] = UInt8(ascii: "a") }
        }
        return String(decoding: password, as: UTF8.self)
    }

    static func hash(_ password: some Sequence<UInt8>) -> String { Hex.text(ForeignHashes.sha256(Array(password))) }

    /// A version's handle is the start of its hash, by which `retire` finds the password.
    static func handle(ofHash hash: String) -> String { String(hash.prefix(handleDigits)) }

    static func isMarked(hash: String) -> Bool { hash.hasPrefix(hashMark) }

    /// Whether `invent` could have made the password.
    static func isInvented(_ password: String) -> Bool {
        password.utf8.count == length && isMarked(hash: hash(password.utf8))
    }
}
