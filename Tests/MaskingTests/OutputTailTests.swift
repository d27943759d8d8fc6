import Bytes
import Masking
import Model
import Testing

private func shown(_ pieces: [String], hiding value: String) -> String {
    var tail = OutputTail()
    for piece in pieces { tail.appendOutput(Bytes(utf8: piece)) }
    return tail.takeOutput(hiding: [SecretBox(SecretBytes(copying: Bytes(utf8: value)))]).oneLine().shown.revealed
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

    @Test func `a value is hidden in a URL and in a form`() {
        let value = "p@ss/w rd+1"
        #expect(shown(["db://app:p%40ss%2Fw%20rd%2b1@db"], hiding: value) == "db://app:***@db")
        #expect(shown(["pw=p%40ss%2Fw+rd%2B1&x"], hiding: value) == "pw=***&x")
    }

    @Test(arguments: [
        ("YTpodW50ZXIyPj4/Pw==", "YT***=="), ("YWI6aHVudGVyMj4+Pz8=", "YWI6***="), ("YWJjOmh1bnRlcjI+Pj8/", "YWJjO***"),
        ("YWJjOmh1bnRlcjI-Pj8_", "YWJjO***"), ("YWJjOmh1bn\nRlcjI+Pj8/", "YWJjO***"),
    ])
    func `a value is hidden at any offset of a text in base64`(encoded: String, expected: String) {
        for before in ["Basic", "a", "ab", "abc"] {
            #expect(shown(["\(before) \(encoded) refused"], hiding: "hunter2>>??") == "\(before) \(expected) refused")
        }
    }

    @Test func `capitals do not matter, but other bytes that differ in the same bit do`() {
        #expect(shown(["HUNTER2 Hunter2"], hiding: "hunter2") == "*** ***")
        #expect(shown(["a{b}c{d}"], hiding: "a[b]c[d]") == "a{b}c{d}")
    }

    @Test func `an output is withheld if the values are not known`() {
        var tail = OutputTail()
        #expect(tail.takeOutput(hiding: nil).oneLine().shown.revealed == "")
        tail.appendOutput(Bytes(utf8: "in use: hunter2"))
        #expect(tail.takeOutput(hiding: nil).oneLine().shown.revealed.hasPrefix("(not shown"))
    }

    @Test func `the rest of a value whose beginning was cut off is hidden`() {
        let text = shown(["secretvalue" + String(repeating: ".", count: 508)], hiding: "secretvalue")
        #expect(text.hasPrefix("***.") && text.utf8.count <= 512)
    }
}
