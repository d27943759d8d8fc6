import Bytes
import Cryptography
import Model

/// A join token in its holder's form: `CNCLT-1-w-…` for a worker, `CNCLT-1-m-…` for a manager; 145 characters.
///
/// `proto/README.md` §5. Printing a token shows its role and the start of its handle, never its secret.
package struct JoinSecret: Sendable, CustomStringConvertible {
    package let role: Role
    /// The root that the joining node will trust: `Root.digest`.
    package let rootDigest: Digest
    /// Sent in the unencrypted hello.
    package let handle: Handle
    /// 32 bytes.
    package let secret: SecretBox

    package static let textBytes = 145
    private static let headBytes = 10
    private static let contentBytes = 84

    package init(role: Role, rootDigest: Digest, handle: Handle, secret: SecretBox) {
        precondition(role == .worker || role == .manager, "a token for no role")
        precondition(secret.count == 32, "a token's secret of \(secret.count) bytes")
        self.role = role
        self.rootDigest = rootDigest
        self.handle = handle
        self.secret = secret
    }

    /// A new token.
    package init(role: Role, rootDigest: Digest, random generator: inout some RandomNumberGenerator) {
        self.init(
            role: role, rootDigest: rootDigest, handle: Handle(random: &generator),
            secret: SecretBox(Random.secret(32, from: &generator)))
    }

    package var description: String { "CNCLT-1-\(role == .manager ? "m" : "w")-…\(handle.short)" }

    /// The pre-shared key of the handshake; 32 bytes.
    package var sharedKey: SecretBox {
        SecretBox(secret.lend { BLAKE2b.derive(from: $0, input: Bytes(utf8: "psk"), personal: "cnclt-psk") })
    }

    /// The key that signs the enrolment; the store has its public half.
    package var signingKey: SigningKey {
        SigningKey(seed: secret.lend { BLAKE2b.derive(from: $0, input: Bytes(utf8: "seed"), personal: "cnclt-seed") })
    }

    /// The token's text, which is as secret as the token.
    package func text() -> SecretBytes {
        let content = unsafe SecretBytes(count: Self.contentBytes) { content in
            unsafe rootDigest.withUnsafeBytes { unsafe content.copyMemory(from: $0) }
            unsafe handle.withUnsafeBytes { unsafe Self.part(content, 32..<48).copyMemory(from: $0) }
            unsafe secret.borrow { unsafe Self.part(content, 48..<80).copyMemory(from: $0) }
            let check = unsafe Self.checksum(UnsafeRawBufferPointer(rebasing: content[..<80]))
            unsafe check.withUnsafeBytes { unsafe Self.part(content, 80..<84).copyMemory(from: $0) }
        }
        return unsafe SecretBytes(count: Self.textBytes) { text in
            unsafe Bytes(utf8: "CNCLT-1-\(role == .manager ? "m" : "w")-").withUnsafeBytes {
                unsafe text.copyMemory(from: $0)
            }
            unsafe content.borrow {
                unsafe Base32.encode($0, into: Self.part(text, Self.headBytes..<Self.textBytes))
            }
        }
    }

    /// Parses a token's text, ignoring a byte order mark and surrounding white space.
    ///
    /// - Throws: `IdentityError.token` with a sentence for the person who typed it.
    package init(parsing saved: UnsafeRawBufferPointer) throws(IdentityError) {
        let text = unsafe UnsafeRawBufferPointer(rebasing: FileText.trimmedContent(of: saved))
        let head = unsafe String(decoding: text.prefix(Self.headBytes), as: UTF8.self).uppercased()
        guard head.hasPrefix("CNCLT-") else {
            guard unsafe FileText.isUTF16(saved) else { throw .token("a join token begins with CNCLT-1-") }
            throw .token("the token is in UTF-16; convert it with iconv -f UTF-16 -t UTF-8")
        }
        guard head.hasPrefix("CNCLT-1-") else { throw .token("the token is from a newer version of conclave") }
        guard head == "CNCLT-1-W-" || head == "CNCLT-1-M-" else {
            throw .token("a join token is for a worker (w) or a manager (m)")
        }
        guard text.count == Self.textBytes else {
            throw .token("a join token has \(Self.textBytes) characters, this one \(text.count)")
        }
        let content: SecretBytes
        do throws(CryptographyError) {
            content = try unsafe SecretBytes(count: Self.contentBytes) {
                (output: UnsafeMutableRawBufferPointer) throws(CryptographyError) in
                try unsafe Base32.decode(UnsafeRawBufferPointer(rebasing: text[Self.headBytes...]), into: output)
            }
        } catch {
            throw .token("the token contains an invalid character")
        }
        let fields: (Digest, Handle, SecretBox)? = unsafe content.borrow { content in
            let check = unsafe Self.checksum(UnsafeRawBufferPointer(rebasing: content[..<80]))
            let isRight = unsafe check.withUnsafeBytes {
                unsafe ConstantTime.equal($0, UnsafeRawBufferPointer(rebasing: content[80...]))
            }
            guard isRight else { return nil }
            return unsafe (
                Digest(bytes: UnsafeRawBufferPointer(rebasing: content[..<32])),
                Handle(bytes: UnsafeRawBufferPointer(rebasing: content[32..<48])),
                SecretBox(SecretBytes(copying: UnsafeRawBufferPointer(rebasing: content[48..<80])))
            )
        }
        guard let fields else { throw .token("the token is mistyped: its checksum does not match") }
        self.init(
            role: head == "CNCLT-1-M-" ? .manager : .worker, rootDigest: fields.0, handle: fields.1, secret: fields.2)
    }

    package init(parsing text: borrowing SecretBytes) throws(IdentityError) {
        self = try unsafe text.borrow { (text: UnsafeRawBufferPointer) throws(IdentityError) in
            try unsafe JoinSecret(parsing: text)
        }
    }

    /// The checksum: four bytes of a hash.
    private static func checksum(_ content: UnsafeRawBufferPointer) -> Bytes {
        unsafe BLAKE2b.digest(content, personal: "cnclt-check").bytes.slice(0..<4)
    }

    private static func part(
        _ buffer: UnsafeMutableRawBufferPointer, _ range: Range<Int>
    ) -> UnsafeMutableRawBufferPointer {
        unsafe UnsafeMutableRawBufferPointer(rebasing: buffer[range])
    }
}

extension Enrol {
    private static let prefix: StaticString = "conclave/enrol/v1\0"
    private var signed: Bytes { Bytes(key.array + issuingKey.array) }

    /// Signs the key being enrolled with the token.
    package mutating func sign(by token: JoinSecret) {
        tokenSignature = token.signingKey.sign(signed, prefix: Self.prefix)
    }

    /// - Throws: `IdentityError.token` unless the token whose public half is `key` signed these keys.
    package func checkTokenSignature(tokenKey key: Bytes) throws(IdentityError) {
        guard let key = VerifyingKey(key) else { throw .token("no such token") }
        do throws(CryptographyError) {
            try key.verify(tokenSignature, of: signed, prefix: Self.prefix)
        } catch {
            throw .token("the signature does not match the token")
        }
    }
}
