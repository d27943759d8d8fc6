import Bytes
import Model
import Testing

private func shown(_ pieces: [String], hiding value: String) -> String {
    var tail = OutputTail()
    for piece in pieces { tail.appendOutput(Bytes(utf8: piece)) }
    return tail.takeText(hiding: [SecretBox(SecretBytes(copying: Bytes(utf8: value)))])
}

@Suite struct OutputTailTests {
    @Test func `a part of a value is hidden, even if it comes in two pieces`() {
        #expect(shown(["bad password 'hunt", "er2x'\nbye\n"], hiding: "user:hunter2x\n") == "bad password '***' bye")
    }

    @Test func `the labels of PEM are not hidden, but what stands between them is`() {
        let value = "-----BEGIN CERTIFICATE-----\nMIIBszCCAVmg\n-----END CERTIFICATE-----\n"
        #expect(shown(["the certificate MIIBszCCAVmg has ended"], hiding: value) == "the certificate *** has ended")
    }

    @Test func `a short value is hidden whole, without its newline`() {
        #expect(shown(["pin 123, not 124"], hiding: "123\n") == "pin ***, not 124")
    }

    @Test func `the rest of a value whose beginning was cut off is hidden`() {
        let text = shown(["secretvalue" + String(repeating: ".", count: 508)], hiding: "secretvalue")
        #expect(text.hasPrefix("***.") && text.utf8.count <= 512)
    }
}
