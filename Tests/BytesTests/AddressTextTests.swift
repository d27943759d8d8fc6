import Bytes
import Testing

@Suite struct AddressTextTests {
    @Test func `leading zeros are decimal, and not canonical`() {
        for text in ["10.0.0.8", "010.000.00.008"] { #expect(DottedQuad.address(of: text.utf8) == 0x0a00_0008) }
        #expect(DottedQuad.address(ofCanonical: "10.0.0.8".utf8) == 0x0a00_0008)
        #expect(DottedQuad.address(ofCanonical: "10.0.0.08".utf8) == nil)
        #expect(DottedQuad.address(of: "0010.0.0.8".utf8, digits: .max) == 0x0a00_0008)
    }

    @Test func `a text that is not four numbers up to 255 is refused`() {
        for text in ["", "1.2.3", "1.2.3.", ".1.2.3", "1..2.3", "1.2.3.4.5", "1.2.3.256", "+1.2.3.4", "0001.2.3.4"] {
            #expect(DottedQuad.address(of: text.utf8) == nil, "\(text)")
        }
    }

    @Test func `percent-encoding keeps only the unreserved characters`() {
        #expect(Percent.encoded("aZ09-._~ /%\né") == "aZ09-._~%20%2F%25%0A%C3%A9")
        #expect(Percent.encoded("a/b c") { Percent.isUnreserved($0) || $0 == UInt8(ascii: "/") } == "a/b%20c")
    }
}
