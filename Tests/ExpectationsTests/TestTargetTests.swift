import Expectations
import Testing

/// The lines of `text` that are refused, in a target that also has the file `other`.
private func refusedLines(_ text: String, other: String = "", support: String = "") -> [Int] {
    let files = [SourceFile(path: "A.swift", text: text), SourceFile(path: "B.swift", text: other)]
    return TestTarget(files, support: [SourceFile(path: "C.swift", text: support)]).findings.map(\.line)
}

@Suite struct TestTargetTests {
    @Test(arguments: ["", "try log.append(1); _ = log.count", "let expect = 1; journal.record(expect)"])
    func `a test without an expectation is refused`(body: String) {
        #expect(refusedLines("@Test func a() { \(body) }\nfunc b() { #expect(c) }") == [1])
    }

    @Test(arguments: ["#expect(a)", "_ = try #require(a)", "if a { Issue.record() }", "run(then: { #expect(a) })"])
    func `a test with an expectation is accepted`(body: String) {
        #expect(refusedLines("@Test func a() { \(body) }").isEmpty)
    }

    @Test func `a finding names the file, the line and the test`() {
        let text = "struct S {\n@Test(arguments: all.map { $0 })\nfunc `a {rule}`(b: Int) throws {}\n}"
        let findings = TestTarget([SourceFile(path: "A.swift", text: text)]).findings
        #expect(findings.map(\.description) == ["A.swift:3: `a {rule}` has no #expect, #require or Issue.record"])
    }

    @Test func `comments and literals neither count as an expectation nor hide one`() {
        let texts = [
            "// #expect(a) }", "/* /* */ #expect(a) } */", ##"_ = "\" #expect(a) }""##,
            ##"_ = "\(b("#expect(a) }"))""##,
            ##"_ = #"" #expect(a) } \"#"##, "_ = \"\"\"\n\" #expect(a) }\n\"\"\"", "_ = b(/#expect(a)\\/ \"/)",
            "_ = #/ / #expect(a) \"/#",
        ]
        for text in texts {
            #expect(refusedLines("@Test func a() {\n\(text)\n}") == [1], "\(text)")
            #expect(refusedLines("@Test func a() {\n\(text)\n#expect(b)\n}").isEmpty, "\(text)")
        }
    }

    @Test func `a division does not begin a regular expression`() {
        #expect(refusedLines("@Test func a() { b /= c / 2; #expect(b / 2 == 1) }").isEmpty)
    }

    @Test func `an expectation counts through helpers of the target and of the support`() {
        let (test, helper) = ("@Test func a() { bench.b() }", "func b() { c { 1 } }")
        #expect(refusedLines(test, other: helper, support: "func c(_ d: () -> Int) { #expect(e) }").isEmpty)
        #expect(refusedLines(test, other: helper, support: "func c(_ d: () -> Int) { b() }") == [1])
    }

    @Test func `a call counts only if every helper that it could mean has an expectation`() {
        let (test, helper) = ("@Test func a() { b() }", "func b() { #expect(c) }")
        #expect(refusedLines(test, other: "private \(helper)") == [1])
        #expect(refusedLines(test, other: helper, support: "func b() {}") == [1])
        #expect(refusedLines("\(test)\n\(helper)", other: "func b() {}").isEmpty)
    }

    @Test(arguments: [
        "guard let b else { return }", "for b in c { guard b.all({ $0 }) else { close(); return } }",
        "if b {} else { guard case .c = d else { return } }",
    ])
    func `a guard that ends a test silently is refused`(text: String) {
        #expect(refusedLines("@Test func a() {\n\(text)\n#expect(e)\n}") == [2])
    }

    @Test(arguments: [
        "guard let b else { Issue.record(); return }", "guard let b else { throw Failed() }",
        "for b in c { guard b else { continue } }", "b(for: c) { guard d else { return } }",
        "func b() { guard c else { return } }",
    ])
    func `a guard that records an issue, throws or stays in the test is accepted`(text: String) {
        #expect(refusedLines("@Test func a() {\n\(text)\n#expect(e)\n}").isEmpty)
    }
}
