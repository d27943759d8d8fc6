import Bytes
import Cryptography
import DriverContract
import Model

/// What a node needs to recognise a password in a file, without learning it.
///
/// An old login is still valid while it is sought, and the node may never have had it. The shipped drivers' passwords are too
/// long to be guessed, so a digest gives nothing away. A short sum that can be rolled along a file says where to compute it.
package struct LoginMark: Equatable, Sendable {
    private static let length = LoginContract.passwordLength
    private static let factor: UInt32 = 0x0100_0193
    /// The weight of the byte that leaves the window.
    private static let leavingFactor = (0..<length).reduce(1 as UInt32) { power, _ in power &* factor }

    private let sum: UInt32
    private let digest: Digest

    /// `nil`: no shipped driver has invented this password, so it may be weak enough to be guessed from its mark.
    package init?(of password: SecretBox) {
        let made = unsafe password.borrow { buffer -> (UInt32, Digest)? in
            guard buffer.count == Self.length, unsafe buffer.allSatisfy(Self.isLetterOrDigit) else { return nil }
            return unsafe (buffer.reduce(0) { $0 &* Self.factor &+ UInt32($1) }, Self.digest(of: buffer))
        }
        guard let made else { return nil }
        (sum, digest) = made
    }

    /// `nil`: these are not the bytes of a mark.
    package init?(bytes: Bytes) {
        let all = bytes.array
        guard all.count > 4, let digest = Digest(Bytes(Array(all.dropFirst(4)))) else { return nil }
        sum = all.prefix(4).reduce(0) { $0 << 8 | UInt32($1) }
        self.digest = digest
    }

    package var bytes: Bytes {
        let head = [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: sum >> $0) }
        return Bytes(head + (unsafe digest.withUnsafeBytes { unsafe [UInt8]($0) }))
    }

    /// The positions in `marks` of those whose passwords are in `content`.
    package static func find(_ marks: [LoginMark], in content: UnsafeRawBufferPointer) -> [Int] {
        var found: [Int] = []
        var sum: UInt32 = 0
        var run = 0
        for end in 0..<content.count {
            let byte = unsafe content[end]
            guard isLetterOrDigit(byte) else {
                sum = 0
                run = 0
                continue
            }
            sum = sum &* factor &+ UInt32(byte)
            run += 1
            if run > length { sum &-= leavingFactor &* UInt32(unsafe content[end - length]) }
            guard run >= length else { continue }
            for index in marks.indices where marks[index].sum == sum && !found.contains(index) {
                let window = unsafe UnsafeRawBufferPointer(rebasing: content[(end + 1 - length)...end])
                if unsafe digest(of: window) == marks[index].digest { found.append(index) }
            }
        }
        return found.sorted()
    }

    private static func digest(of password: UnsafeRawBufferPointer) -> Digest {
        unsafe BLAKE2b.digest(password, personal: "conclave login")
    }

    private static func isLetterOrDigit(_ byte: UInt8) -> Bool {
        byte &- UInt8(ascii: "0") < 10 || (byte | 0x20) &- UInt8(ascii: "a") < 26
    }
}

/// The logins of one search that can be recognised.
package struct SoughtLogins: Sendable {
    private let logins: [SourceVersion]
    private let marks: [LoginMark]

    package init(_ sought: [SoughtLogin]) {
        let known = sought.compactMap { login in LoginMark(bytes: login.mark).map { (login: login, mark: $0) } }
        logins = known.map { SourceVersion(.secret($0.login.secretID), $0.login.version) }
        marks = known.map(\.mark)
    }

    package func logins(in content: UnsafeRawBufferPointer) -> [SourceVersion] {
        unsafe LoginMark.find(marks, in: content).map { logins[$0] }
    }
}
