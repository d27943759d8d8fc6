import Bytes
import Model
import Testing
import Text

@testable import Compose

/// Stack files after `stack secure` has moved all that it finds.
struct Secured {
    let found: StackCredentials
    let stack: SecuredStack
    private(set) var undecided: [LoginRefusal] = []
    private let reader: StackReader

    init(
        _ texts: String..., dotEnv: String = "", envFile: String = "", variables: [String: String] = [:],
        rotates: Bool = false
    ) throws {
        var reader = StackReader(
            StackContext(stack: "shop", variables: variables, folder: "/srv") { _ in .success(Array(envFile.utf8)) })
        try reader.add(variablesOf: StackReader.File(name: ".env", text: Array(dotEnv.utf8)))
        let files = zip(["f", "g"], texts).map { StackReader.File(name: $0, text: Array($1.utf8)) }
        self.reader = reader
        var found = try StackCredentials(files, reader)
        let plan = rotates ? RotatingLogin.plan(every: "30d", for: found.credentials, in: &found) : ([], [])
        (self.found, undecided) = (found, plan.1)
        stack = SecuredStack(found, moving: found.credentials, rotating: plan.0)
    }

    var text: String { stack.files.map { String(decoding: $0.text, as: UTF8.self) }.joined() }
    var values: [String] { stack.moved.map(\.value) }
    var left: [String] { stack.leftovers.map { "\($0.mark.file):\($0.mark.line) \($0.subject)" } }

    /// Whether every task gets the variables that it got before, once a node has filled in the new templates.
    func keepsVariables() throws -> Bool {
        try after.services.map { try filledVariables(of: $0).map { Array($0.utf8) } }
            == found.definition.services.map { ($0.task?.program?.environment ?? []).map { Array($0.utf8) } }
    }

    var after: StackDefinition {
        get throws {
            var reader = try reader.renewed { $0.profiles = found.reader.context.profiles }
            return try reader.readStack(stack.files)
        }
    }

    private func filledVariables(of service: ServiceSpec) throws -> [String] {
        let program = service.task?.program ?? ProgramSpec()
        let own = stack.moved.filter { moved in program.secrets.contains { $0.secretName == "shop_\(moved.key)" } }
        let inputs = PayloadTemplate.Inputs(
            context: .null,
            content: { (_, name) throws(TextError) in
                guard let secret = own.first(where: { $0.key == name }) else { throw .invalid("no secret \(name)") }
                return Self.box(secret.value).withoutFinalNewline
            }, variable: { _ in "" })
        return try program.environment.map { line in
            guard stack.moved.contains(where: { line.contains("{{secret \"\($0.key)\"") }) else { return line }
            var left = PayloadTemplate.Limits.workBytes
            // A task's own placeholders are filled in alike before and after, and stay as they are here.
            let text = line.replacing(/\{\{(?!secret |"\{"\}\})/, with: #"{{"{{"}}"#)
            let filled = try PayloadTemplate.fill(Self.box(text), isSecret: false, from: inputs, within: &left)
            // The helper drops a variable's last newline.
            return unsafe filled.text.withoutFinalNewline.borrow { unsafe String(decoding: $0, as: UTF8.self) }
        }
    }

    private static func box(_ text: String) -> SecretBox { SecretBox(SecretBytes(copying: Bytes(utf8: text))) }
}
