import Testing

@testable import conclave

private func stray(_ bytes: [UInt8]) -> StrayBytes? { unsafe bytes.withUnsafeBytes { unsafe StrayBytes($0) } }

@Test func `an editor's additions to a value of one line are found`() {
    #expect(stray(Array("pw\r\n".utf8)) == .carriageReturn && stray(Array("pw\r".utf8)) == .carriageReturn)
    #expect(stray(Array("\u{feff}pw".utf8)) == .byteOrderMark)
    #expect(stray(Array("pw\n".utf8)) == .newline && stray(Array("pass word\n\n".utf8)) == .newline)
    #expect(stray([0xff, 0xfe, 0x70, 0, 0x0d, 0, 0x0a, 0]) == .utf16 && stray([0xfe, 0xff, 0, 0x70]) == .utf16)
}

@Test func `plain values, files of several lines and keys get no note`() {
    for text in ["", "pw", "\n", "a\nb\n", "\u{1}key\n", "a\r\nb\r\n", "\u{feff}a\nb"] {
        #expect(stray(Array(text.utf8)) == nil)
    }
    #expect(stray([0xff, 0xfe, 0x03, 0, 0x0d]) == nil)
}
