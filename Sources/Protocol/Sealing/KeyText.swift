import Bytes
import Cryptography

/// The text form of a key of 32 bytes that people keep: a head, then the key and a checksum in base 32.
package enum KeyText {
    /// Why a text is not a key, for the person who typed it.
    package struct Mistake: Error {
        package let why: String
    }

    private static let headBytes = 10
    package static let textBytes = 68

    /// - Parameter head: ten characters that say what the key is for.
    package static func encode(_ key: UnsafeRawBufferPointer, _ head: String) -> SecretBytes {
        let content = unsafe SecretBytes(count: 36) { content in
            unsafe content.copyMemory(from: key)
            unsafe checksum(key).withUnsafeBytes { check in
                unsafe UnsafeMutableRawBufferPointer(rebasing: content[32...]).copyMemory(from: check)
            }
        }
        return unsafe SecretBytes(count: textBytes) { text in
            unsafe text.copyBytes(from: Array(head.utf8))
            unsafe content.borrow {
                unsafe Base32.encode($0, into: UnsafeMutableRawBufferPointer(rebasing: text[headBytes...]))
            }
        }
    }

    /// Ignores case, a byte order mark and surrounding white space.
    ///
    /// - Parameter otherwise: the mistake to report if the text does not begin with `head`, which is in capitals.
    package static func decode(
        _ saved: UnsafeRawBufferPointer, _ head: String, _ otherwise: String
    ) throws(Mistake) -> SecretBytes {
        let text = unsafe UnsafeRawBufferPointer(rebasing: FileText.trimmedContent(of: saved))
        guard unsafe hasHead(saved, head) else {
            let isUTF16 = unsafe FileText.isUTF16(saved)
            throw Mistake(why: isUTF16 ? "it is in UTF-16; convert it with iconv -f UTF-16 -t UTF-8" : otherwise)
        }
        guard text.count == textBytes else {
            throw Mistake(why: "a key has \(textBytes) characters, this one \(text.count)")
        }
        let content: SecretBytes
        do throws(CryptographyError) {
            content = try unsafe SecretBytes(count: 36) {
                (output: UnsafeMutableRawBufferPointer) throws(CryptographyError) in
                try unsafe Base32.decode(UnsafeRawBufferPointer(rebasing: text[headBytes...]), into: output)
            }
        } catch {
            throw Mistake(why: "the key contains an invalid character")
        }
        let key: SecretBytes? = unsafe content.borrow { content in
            let key = unsafe UnsafeRawBufferPointer(rebasing: content[..<32])
            let isRight = unsafe checksum(key).withUnsafeBytes {
                unsafe ConstantTime.equal($0, UnsafeRawBufferPointer(rebasing: content[32...]))
            }
            return isRight ? unsafe SecretBytes(copying: key) : nil
        }
        guard let key else { throw Mistake(why: "the key is mistyped: its checksum does not match") }
        return key
    }

    static func hasHead(_ saved: UnsafeRawBufferPointer, _ head: String) -> Bool {
        unsafe String(decoding: FileText.trimmedContent(of: saved).prefix(headBytes), as: UTF8.self).uppercased()
            == head
    }

    private static func checksum(_ key: UnsafeRawBufferPointer) -> Bytes {
        unsafe BLAKE2b.digest(key, personal: "cnclb-check").bytes.slice(0..<4)
    }
}
