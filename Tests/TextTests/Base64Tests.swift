import Bytes
import Testing
import Text

@Test func `base64 is padded`() {
    #expect(Base64.text(Bytes(utf8: "conf\n")) == "Y29uZgo=")
    #expect(Base64.text(Bytes(utf8: "foobar")) == "Zm9vYmFy")
    #expect(Base64.text(Bytes(utf8: "f")) == "Zg==")
    #expect(Base64.text(Bytes()) == "")
}

@Test func `base64 survives a round trip, and invalid text is refused`() {
    for count in 0...20 {
        let bytes = (0..<count).map { UInt8(truncatingIfNeeded: $0 * 89 + 200) }
        #expect(Base64.bytes(Base64.text(Bytes(bytes))) == bytes)
    }
    for text in ["A", "AB*D", "QQ-_", "QR=="] { #expect(Base64.bytes(text) == nil) }
}

@Test func `each alphabet refuses the other's digits`() {
    #expect(Base64.text([0xfb, 0xff]) == "+/8=")
    #expect(Base64.text([0xfb, 0xff], in: .url, ending: .unpadded) == "-_8")
    #expect(Base64.bytes("-_8", in: .url) == [0xfb, 0xff])
    #expect(Base64.bytes("+/8", in: .url) == nil)
    #expect(Base64.bytes("-_8") == nil)
}

@Test(arguments: [("", 0), ("a", 4), ("ab", 2)])
func `the open form of some bytes is part of any text that has them`(before: String, skippedBits: Int) {
    var digits: [UInt8] = []
    Base64.write("hunter2".utf8, skippingBits: skippedBits, ending: .open) { digits.append($0) }
    #expect(digits.count == (56 - skippedBits) / 6)
    #expect(Base64.text(Bytes(utf8: before + "hunter2~")).contains(String(decoding: digits, as: UTF8.self)))
}
