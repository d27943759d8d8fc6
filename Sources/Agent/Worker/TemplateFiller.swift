import Bytes
import Meanings
import Model
import Text

/// Fills in a template from one generation of one task, and from nothing else that the node holds.
struct TemplateFiller {
    private let references: [SourceReference]
    private let names: ReferenceNames
    private let environment: [String: String]
    private let hiddenVariables: Set<String>
    private let hasDocument: Bool
    private let context: String
    private let contents: [TemplateInput: PublishedFile.Content]
    private let templates: Set<Source>

    init(_ spec: TaskSpec?, context: String, contents: [TemplateInput: PublishedFile.Content], templates: Set<Source>) {
        references = spec.files
        names = ReferenceNames(references)
        environment = spec?.program?.environmentByName ?? [:]
        hiddenVariables = Set(spec?.program?.hiddenVariables ?? [])
        hasDocument = spec?.program?.document != nil
        self.context = context
        self.contents = contents
        self.templates = templates
    }

    func fillTemplate(_ key: TaskTemplates.Key, within left: inout Int) throws(TaskTemplates.Refusal)
        -> (filled: PayloadTemplate.Filled, read: Set<TemplateInput>)
    {
        var read: Set<TemplateInput> = []
        let (subject, text, variables) = describe(key)
        if case .file(let source) = key { read.insert(TemplateInput(source)) }
        var known: [TemplateInput: SecretBox] = [:]
        let inputs = PayloadTemplate.Inputs(
            context: (try? JSON.read(context)) ?? .null,
            content: { (kind, name) throws(TextError) in
                let (input, content) = try findContent(kind, name)
                read.insert(input)
                let value = known[input] ?? (variables.isEmpty ? content.locked : content.locked.withoutFinalNewline)
                known[input] = value
                return value
            }, variable: findVariable)
        do throws(TextError) {
            let isSecret = if case .secret = text { true } else { false }
            let filled = try PayloadTemplate.fill(text.locked, isSecret: isSecret, from: inputs, within: &left)
            for name in variables { try Self.checkVariable(name, filled.text) }
            return (filled, read)
        } catch {
            throw TaskTemplates.Refusal(
                reason: "\(subject) can't be filled in: \(error)", culprits: Set(read.map(\.source)))
        }
    }

    /// - Returns: as `variables`, those that get the result.
    private func describe(_ key: TaskTemplates.Key) -> (subject: String, PublishedFile.Content, variables: [String]) {
        switch key {
        case .variable(let name): return ("the variable \(name)", .config(Bytes(utf8: environment[name] ?? "")), [name])
        case .file(let source):
            let own = references.filter { $0.source == source }
            let variables = own.compactMap(\.target).filter(\.isVariable).map(\.variable)
            return (
                "\(source.kind) \(own.first?.name ?? "")", contents[TemplateInput(source)] ?? .config(Bytes()),
                variables
            )
        }
    }

    private func findContent(_ kind: PayloadTemplate.Kind, _ name: String) throws(TextError)
        -> (TemplateInput, PublishedFile.Content)
    {
        guard let (index, suffix) = names.find(name, kind: kind.rawValue), case let reference = references[Int(index)],
            case let input = TemplateInput(reference.source, suffix), let content = contents[input]
        else { throw .invalid("\(kind.rawValue) target \(name.truncated(to: 80).printable) not found") }
        guard !templates.contains(reference.source) else {
            throw .invalid("\(kind.rawValue) \(reference.name) is a template itself")
        }
        return (input, content)
    }

    private func findVariable(_ name: String) throws(TextError) -> String {
        guard !hiddenVariables.contains(name) else {
            throw .invalid("env can't read \(name), which comes from a secret or config; name that instead")
        }
        // An empty text in place of a document's key could become a password.
        guard environment[name] != nil || !hasDocument else {
            throw .invalid(
                "env can't read a document's keys, and the service has no \(name.truncated(to: 80).printable)")
        }
        return environment[name] ?? ""
    }

    static func checkVariable(_ name: String, _ value: SecretBox) throws(TextError) {
        guard unsafe value.borrow({ unsafe !$0.contains(0) }) else {
            throw .invalid("no variable can hold a zero byte; base64 encodes it")
        }
        guard name.utf8.count + 1 + value.count <= LaunchLimits.wordBytes else {
            throw .invalid("no variable can hold more than \(LaunchLimits.wordBytes) bytes")
        }
    }
}

extension PublishedFile.Content {
    var locked: SecretBox {
        switch self {
        case .secret(let value): value
        case .config(let data): SecretBox(SecretBytes(copying: data))
        }
    }
}
