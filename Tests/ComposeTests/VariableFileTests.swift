import Testing

@testable import Compose

@Test(arguments: [false, true]) func `any line of an env_file may begin with a byte order mark`(_ isRaw: Bool) throws {
    let text = "\u{feff}A=1\r\n\u{feff}# a remark\n\u{feff}\n\u{feff}B=2\n"
    let file = try VariableFile(Array(text.utf8), name: "env", variables: [:], format: isRaw ? .raw : .envFile)
    #expect(file.variables.map(\.name) == ["A", "B"])
}
