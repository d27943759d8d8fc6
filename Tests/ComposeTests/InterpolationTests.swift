import Compose
import Testing

/// Invalid interpolations, each with the expected reason; `hunter2` stands for a password.
private let wrong = [
    ("hunter2${", "a '${' without a name"),
    ("hunter2${1A}", "a '${' without a name"), ("hunter2${A", "expected } or one of :- - :? ? :+ + after ${A"),
    ("hunter2${A:}", "expected } or one of :- - :? ? :+ + after ${A"),
    ("hunter2${A/b/c}", "expected } or one of :- - :? ? :+ + after ${A"),
    ("hunter2${A:-${B}", "a '${' without its '}'"),
    (String(repeating: "${A:-", count: 20) + String(repeating: "}", count: 20), "more than 16 levels of nested ${...}"),
]

@Test(arguments: wrong)
func `an invalid interpolation is refused without quoting the text`(text: String, reason: String) throws {
    #expect(
        said("services: {web: {image: '\(text)'}}") == [
            "f:1:25: invalid interpolation format: \(reason); write $$ for a dollar sign"
        ])
}

@Test func `substituted variables can't exceed the text limit`() {
    let text = String(repeating: "$LONG", count: 200)
    let file = "services: {web: {image: '\(text)'}}"
    #expect(
        said(file, ["LONG": String(repeating: "x", count: 100_000)]).first?.hasSuffix("variables are substituted")
            == true)
}

private func said(_ file: String, _ variables: [String: String] = [:]) -> [String] {
    var reader = StackReader(
        StackContext(stack: "shop", variables: variables, folder: "/srv") { _ in
            .failure(ComposeError.Reason("no such file", isAbsent: true))
        })
    do throws(StackProblems) {
        return try reader.readStack([StackReader.File(name: "f", text: Array(file.utf8))]).warnings.map(\.message)
    } catch {
        return error.problems.map { "\($0.mark): \($0.message)" }
    }
}
