import Bytes
import Testing

@Suite struct FileTextTests {
    @Test(arguments: ["", "a", "größe=1\r\n", "a\rb", "a\n\u{feff}b", "\u{fefb}", "ab\0"])
    func `a text is the same with and without a mark`(text: String) throws {
        #expect(Array(try FileText.read(Array(text.utf8)).utf8) == Array(text.utf8))
        #expect(Array(try FileText.read([0xef, 0xbb, 0xbf] + text.utf8).utf8) == Array(text.utf8))
        #expect(Array(FileText.content(of: [0xef, 0xbb, 0xbf] + text.utf8)) == Array(text.utf8))
    }

    @Test(
        arguments: [[0xff, 0xfe, 0x61, 0], [0xfe, 0xff, 0, 0x61], [0x61, 0], [0, 0x61], [0xff, 0xfe]] as [[UInt8]])
    func `UTF-16 is named in either order, with and without a mark`(bytes: [UInt8]) {
        #expect(throws: FileText.Refusal.utf16) { try FileText.read(bytes) }
        #expect(throws: FileText.Refusal.utf16) { try FileText.read(bytes, repairing: true) }
    }

    @Test func `Latin-1 is refused unless it may be repaired`() throws {
        let bytes: [UInt8] = [0x23, 0xe4, 0x0a, 0x61]
        #expect(throws: FileText.Refusal.invalidUTF8) { try FileText.read(bytes) }
        #expect(try FileText.read(bytes, repairing: true) == "#\u{fffd}\na")
    }

    @Test func `only a whole mark is one`() {
        for bytes in [[], [0xef], [0xef, 0xbb], [0xff], [0xff, 0xff], [0x61, 0]] as [[UInt8]] {
            #expect(ByteOrderMark(startOf: bytes) == nil)
            #expect(Array(FileText.content(of: bytes)) == bytes)
        }
    }

    @Test func `a line loses the marks of the files that began there`() {
        #expect(FileText.withoutMarks("\u{feff}\u{feff}a=\u{feff}") == "a=\u{feff}")
    }
}
