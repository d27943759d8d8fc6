import Bytes
import Masking
import Testing

struct FileMaskerTests {
    @Test(arguments: [1, 3, 16, 4096])
    func `a value is found however the file is cut, and line breaks stay`(pieceBytes: Int) {
        var file = Array("a s3cret-password b\nwrapped s3cret-\npassword\r\ns3cret-passwor\n".utf8)
        let value = SecretBox(SecretBytes(copying: Bytes(utf8: "s3cret-password")))
        var masker = FileMasker(SearchedValues([SearchedValues.Value(value)]))
        for start in stride(from: 0, to: file.count, by: pieceBytes) {
            let piece = Bytes(file[start..<min(start + pieceBytes, file.count)])
            for offset in masker.ranges(in: piece, at: UInt64(start)).joined() { file[Int(offset)] = UInt8(ascii: "*") }
        }
        #expect(
            String(decoding: file, as: UTF8.self)
                == "a *************** b\nwrapped *******\n********\r\ns3cret-passwor\n")
    }
}
