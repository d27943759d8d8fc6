import Testing

@testable import Compose

@Test(arguments: [false, true]) func `any line of an env_file may begin with a byte order mark`(_ isRaw: Bool) throws {
    let text = "\u{feff}A=1\r\n\u{feff}# a remark\n\u{feff}\n\u{feff}B=2\n"
    let file = try VariableFile(Array(text.utf8), name: "env", variables: [:], format: isRaw ? .raw : .envFile)
    #expect(file.variables.map(\.name) == ["A", "B"])
}

@Test(arguments: [
    ("A=${U:-a\nb}", "${U:-a"), ("A=\"${U:-a\nb}\"", "a\nb"), ("A=\"a\",\"b\"", "\"a\",\"b\""), ("A=\"open", "\"open"),
    ("A=${U:-$2${}", "$2${"), ("a/b:c=1\nA=x", "x"),
])
func `what Compose refuses in an env_file is still read`(text: String, value: String) throws {
    let file = try VariableFile(Array(text.utf8), name: "env", variables: [:], format: .envFile)
    #expect(file.variables.first { $0.name == "A" }?.value == value)
}

@Test func `a part of a password that is read as a variable is reported, and not named`() throws {
    let file = try VariableFile(Array("PW=abc$hunter2".utf8), name: ".env", variables: [:])
    #expect(file.interpolation.missing.isEmpty && file.doubts.map(\.message).joined().contains("the value of PW uses"))
}
