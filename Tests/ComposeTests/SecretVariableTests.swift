import Meanings
import Model
import Testing

@Suite struct SecretVariableTests {
    private static let declared = "secrets: {db: {external: true}}"

    @Test func `a variable restarts its task and takes the service's check, and a target adds a file`() {
        let keys = "x-verify: check, x-on-change: 'signal:HUP', secrets: [{source: db, x-env: PW, target: f}]"
        let files = Optional(ReadStack(service: keys, Self.declared).task).files
        #expect(files.map { $0.target?.label } == ["f", "$PW"])
        #expect(files.map { $0.reaction?.onChangeText } == ["signal:HUP", "restart"])
        #expect(files.allSatisfy { $0.reaction?.verify == ["check"] })
    }

    @Test func `a later file adds another variable of the same secret`() {
        func file(_ name: String) -> String {
            "services: {web: {image: a, secrets: [{source: db, x-env: \(name)}]}}\n\(Self.declared)"
        }
        #expect(ReadStack(file("A"), file("B")).program.hiddenVariables == ["A", "B"])
    }

    @Test func `a star takes every key of a document, and restarts the task`() {
        let read = ReadStack(service: "secrets: [{source: db, x-env: '*'}]", Self.declared)
        #expect(read.program.document?.name == "db" && read.program.hiddenVariables.isEmpty, "\(read.said)")
        #expect(Optional(read.task).files.map { $0.reaction?.onChangeText } == ["restart"])
    }

    @Test(arguments: ["x-env: ''", "x-env: 'A*'", "x-env: A B", "x-env: [A]", "x-env: A, x-on-change: none"])
    func `a wrong variable is refused at its line`(keys: String) {
        let read = ReadStack(service: "secrets: [{source: db, \(keys)}]", Self.declared)
        #expect(!read.isTaken && read.says("f:1:", "x-env"), "\(read.said)")
    }

    @Test func `a variable at the declaration gets a warning`() {
        let read = ReadStack(service: "secrets: [db]", "secrets: {db: {external: true, x-env: PW}}")
        #expect(read.isTaken && read.says("x-env", "next to source"), "\(read.said)")
    }

    @Test(arguments: ["env", "x-evn", "x-environment"])
    func `a misspelt key gets a hint`(key: String) {
        let read = ReadStack(service: "secrets: [{source: db, \(key): PW}]", Self.declared)
        #expect(read.says("write x-env"), "\(read.said)")
    }
}
