import Bytes
import Masking
import Model
import Testing

struct LoginMarkTests {
    private static let password = "Ab3dEf6hIj9lMn2pQr5tUv8xYz1bCd4f"

    private func mark(_ text: String) -> LoginMark? {
        LoginMark(of: SecretBox(SecretBytes(copying: Bytes(utf8: text))))
    }

    private func find(_ marks: [LoginMark], in text: String) -> [Int] {
        unsafe Array(text.utf8).withUnsafeBytes { unsafe LoginMark.find(marks, in: $0) }
    }

    @Test(arguments: [("", ""), ("PASSWD = `", "`\n"), ("postgres://app:", "@db/shop"), ("s%3A32%3A", "7"), ("é", "é")])
    func `a password is found whatever stands beside it`(before: String, after: String) throws {
        let marks = try [String(Self.password.reversed()), Self.password].map { try #require(mark($0)) }
        #expect(find(marks, in: before + Self.password + after) == [1])
        #expect(find(marks, in: String(repeating: "x9", count: 100) + before + Self.password + after) == [1])
    }

    @Test func `a password with one other character, or cut short, is not found`() throws {
        let marks = [try #require(mark(Self.password))]
        for index in 0..<32 {
            var bytes = Array(Self.password.utf8)
            bytes[index] = UInt8(ascii: "0")
            #expect(find(marks, in: String(decoding: bytes, as: UTF8.self)).isEmpty)
            #expect(find(marks, in: String(Self.password.prefix(index))).isEmpty)
        }
    }

    @Test func `a mark survives its bytes, and other bytes are no mark`() throws {
        let made = try #require(mark(Self.password))
        #expect(made.bytes.count == 36 && LoginMark(bytes: made.bytes) == made)
        for count in [0, 4, 35, 37] { #expect(LoginMark(bytes: Bytes([UInt8](repeating: 1, count: count))) == nil) }
    }

    @Test(arguments: ["hunter2", "correct horse battery staple 123"])
    func `a password that a person may have chosen gets no mark`(text: String) { #expect(mark(text) == nil) }
}
