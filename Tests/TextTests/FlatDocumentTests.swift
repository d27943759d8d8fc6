import Bytes
import Testing
import Text

@Suite struct FlatDocumentTests {
    private func read(_ text: some Sequence<UInt8>) throws(TextError) -> [String] {
        try FlatDocument(SecretBox(SecretBytes(copying: Bytes(Array(text))))).members.map { member in
            "\(member.name)=\(unsafe member.value.borrow { unsafe String(decoding: $0, as: UTF8.self) })"
        }
    }

    @Test func `strings lose their escapes, other values stay as written, and null is no member`() throws {
        let text = #"""
             {"A": "x\"\\\/\n\u00e9\ud83d\ude00é", "\u0042": 1.10, "C" : -12345678901234567890e+3,
              "D": true, "E": null, "F": ""}

            """#
        #expect(try read(text.utf8) == ["A=x\"\\/\né😀é", "B=1.10", "C=-12345678901234567890e+3", "D=true", "F="])
        #expect(try read("{ }".utf8) == [])
    }

    @Test(arguments: [
        ("", "it is not a JSON object"), ("hunter2", "it is not a JSON object"),
        (#"["hunter2"]"#, "it is not a JSON object"), (#"{"hunter2"}"#, "it is not valid JSON"),
        (#"{"A": 1, "hunter2"#, #"it is not valid JSON, after the key "A""#),
        (#"{"A": hunter2}"#, #"it is not valid JSON, after the key "A""#),
        (#"{"A": "\ud83d"}"#, #"it is not valid JSON, after the key "A""#),
        (#"{"A": 01}"#, #"it is not valid JSON, after the key "A""#),
        (#"{"A": 1,}"#, #"it is not valid JSON, after the key "A""#),
        (#"{"A": 1} hunter2"#, "it has text after its JSON object"),
        (#"{"A": null, "\u0041": 2}"#, #"it has the key "A" twice"#),
        (#"{"A": {"b": "hunter2"}}"#, #"it is not flat: the key "A" has an object or a list"#),
        (#"{"A=hunter2": []}"#, #"it is not flat: the key "A…" has an object or a list"#),
    ])
    func `an error names at most a key`(text: String, reason: String) {
        #expect(throws: TextError.invalid(reason)) { try read(text.utf8) }
    }

    @Test func `a string must be UTF-8`() {
        #expect(throws: TextError.self) { try read(Array(#"{"A": ""#.utf8) + [0xff] + #""}"#.utf8) }
    }

    @Test func `a document has at most 500 keys`() throws {
        func document(_ count: Int) -> String { "{" + (1...count).map { "\"K\($0)\": 1" }.joined(separator: ",") + "}" }
        #expect(try read(document(500).utf8).count == 500)
        #expect(throws: TextError.invalid("it has more than 500 keys")) { try read(document(501).utf8) }
    }
}
