import Bytes
import Cryptography
import Meanings
import Model
import Wire

extension UserContext {
    /// The kinds of context that a text can hold.
    package enum Form: String, CaseIterable, Sendable {
        /// Its secret adds one key to a user.
        case invitation = "CNCLI-1-"
        /// Its secret is a user's key.
        case credential = "CNCLK-1-"
        /// It has no secret and no provider.
        case cluster = "CNCLC-1-"

        package var noun: String { self == .cluster ? "cluster's value" : "\(self)" }

        /// The form that a pasted text claims to have; `nil`: it begins like none.
        package init?(of text: [UInt8]) {
            let word = UserContext.word(in: text)
            guard let form = Self.allCases.first(where: { word.starts(with: $0.rawValue.utf8) }) else { return nil }
            self = form
        }
    }

    /// Far above the addresses of all managers that a cluster should have.
    package static let maxTextBytes = 32 << 10

    /// One word, which is as secret as the context.
    package func text(as form: Form) -> String {
        var content = self
        if form == .cluster {
            content.secret = nil
            content.provider = nil
        }
        let bytes = content.encoded().array + Self.checksum(content.encoded(), form)
        var digits = [UInt8](repeating: 0, count: Base32.textCount(bytes.count))
        unsafe bytes.withUnsafeBytes { bytes in
            unsafe digits.withUnsafeMutableBytes { unsafe Base32.encode(bytes, into: $0) }
        }
        return form.rawValue + String(decoding: digits, as: UTF8.self)
    }

    /// Reads a text as people paste and save it: in quotes, after its variable's name, wrapped, or in UTF-16.
    ///
    /// - Throws: `invalid`, with no part of the text.
    package init(parsing text: [UInt8], as form: Form) throws(Failure) {
        func failure(_ why: String) -> Failure { Failure(.invalid, "the \(form.noun) is not valid", why: why) }
        guard text.count <= 2 * Self.maxTextBytes else { throw failure("it is too long") }
        let word = Self.word(in: text)
        guard word.starts(with: form.rawValue.utf8) else {
            if let other = Form(of: text) {
                throw failure("this is \(other == .invitation ? "an" : "a") \(other.noun)")
            }
            throw failure(word.isEmpty ? "it is empty" : "it does not begin with \(form.rawValue)")
        }
        let digits = Array(word.dropFirst(form.rawValue.utf8.count))
        var bytes = [UInt8](repeating: 0, count: Base32.byteCount(digits.count))
        let isRead = unsafe digits.withUnsafeBytes { digits in
            unsafe bytes.withUnsafeMutableBytes { (try? unsafe Base32.decode(digits, into: $0)) != nil }
        }
        let content = Bytes(Array(bytes.dropLast(4)))
        guard isRead, bytes.count > 4, Array(bytes.suffix(4)) == Self.checksum(content, form) else {
            throw failure("it is cut short or mistyped")
        }
        guard let context = try? UserContext.decode(content), context.clusterID != .none,
            context.rootDigest.count == 32,
            context.secret?.count == (form == .cluster ? nil : 32),
            (1...StoreLimits.managers).contains(context.addresses.count),
            context.addresses.allSatisfy(Self.isAddress), context.user.utf8.allSatisfy({ (0x21...0x7e).contains($0) })
        else { throw failure("a part of it is missing") }
        do throws(Failure) { try context.provider?.checkSettings() } catch { throw failure(error.message) }
        self = context
    }

    /// Whether a text is a host and a port, and safe to show.
    package static func isAddress(_ text: String) -> Bool {
        text.utf8.count <= StoreLimits.addressBytes && text.utf8.allSatisfy { (0x21...0x7e).contains($0) }
            && SocketAddress(text)?.host?.isEmpty == false
    }

    /// A context for the cluster of an administrator's status; `nil`: the status lacks the root.
    package init?(of status: ClusterStatus, for user: String) {
        guard let root = status.keys.flatMap({ VerifyingKey($0.rootKey) }) else { return nil }
        self.init()
        clusterID = status.clusterID
        self.user = user
        rootDigest = Root.digest(clusterID: clusterID, rootKey: root).bytes
        addresses = status.members.map(\.address).filter(Self.isAddress)
    }

    private static func word(in text: [UInt8]) -> ArraySlice<UInt8> {
        text.filter { (0x21...0x7e).contains($0) && !"'\"`".utf8.contains($0) }
            .split(separator: UInt8(ascii: "=")).last ?? []
    }

    private static func checksum(_ content: Bytes, _ form: Form) -> [UInt8] {
        Array(
            BLAKE2b.digest(Bytes(Array(form.rawValue.utf8) + content.array), personal: "cncl-context").bytes.prefix(4))
    }
}
