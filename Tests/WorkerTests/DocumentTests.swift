import Bytes
import Masking
import Model
import Testing
import Wire

@testable import Worker

private func locked(_ text: String) -> SecretBox { SecretBox(SecretBytes(copying: Bytes(utf8: text))) }

@Suite struct DocumentTests {
    private static let id = SecretID(high: 2, low: 1)

    private func task(environment: [String] = []) -> HeldTask {
        var program = ProgramSpec()
        program.environment = environment
        program.secrets = ["*", "SINGLE"].enumerated().map { place, variable in
            var reference = SecretReference()
            reference.secretID = SecretID(high: 2, low: UInt64(place + 1))
            reference.secretName = "s\(place)"
            reference.target = FileTarget(variable: variable)
            return reference
        }
        return HeldTask(StoredTask { $0.spec = TaskSpec { $0.program = program } })
    }

    private func expand(_ document: String, in held: inout HeldTask) throws(TaskTemplates.Refusal) -> String? {
        try held.templates.fillAll(
            of: held.task.spec, [], contents: [TemplateInput(.secret(Self.id)): .secret(locked(document))])
        return held.templates.documentVariables.map { unsafe $0.borrow { unsafe String(decoding: $0, as: UTF8.self) } }
    }

    @Test func `the spec's own variables win, and dangerous or invalid names are skipped`() throws {
        var held = task(environment: ["OWN="])
        let document = #"""
            {"A": "x\n", "OWN": 1, "SINGLE": 1, "PATH": 1, "LD_PRELOAD": 1, "a b": 1, "": 1, "B=": 1, "OLD_PATH": "", "a.b": 2}
            """#
        #expect(try expand(document, in: &held) == "A=x\n\0OLD_PATH=\0a.b=2\0")
        held.dropAllValues()
        #expect(held.templates.isEmpty)
    }

    @Test(arguments: ["[]", #"{"A": []}"#, #"{"A": "x\u0000PATH=/tmp"}"#])
    func `a bad document is refused, and changes nothing`(document: String) throws {
        var held = task()
        _ = try expand(#"{"A": 1}"#, in: &held)
        let good = held.templates.documentVariables
        let refusal = #expect(throws: TaskTemplates.Refusal.self) { try expand(document, in: &held) }
        #expect(refusal?.culprits == [.secret(Self.id)] && held.templates.documentVariables == good)
    }

    @Test func `a template does not take a document's key for an empty variable`() {
        var held = task(environment: [#"URL={{env "A"}}"#])
        held.task.spec?.program?.variableTemplates = [VariableTemplate { $0.name = "URL" }]
        let refusal = #expect(throws: TaskTemplates.Refusal.self) { try expand(#"{"A": 1}"#, in: &held) }
        #expect(refusal?.reason.contains("env can't read a document's keys") == true)
    }

    @Test func `output shows a document's keys, and none of its values`() {
        var held = task()
        let document = #"{"DATABASE_URL": "\u0070\u0061\u0073\u0073&word", "DB_PASS": "q7", "PIN": 4711, "N": 1}"#
        held.holdValue(locked(document), of: Self.id, version: 1)
        var tail = OutputTail()
        tail.appendOutput(Bytes(utf8: "line 1: DATABASE_URL is pass&word or pass%26word, with q7 and 4711"))
        #expect(
            tail.takeOutput(hiding: held.quotableValues).shown.revealed
                == "line 1: DATABASE_URL is *** or ***, with *** and ***")
    }
}
