import Bytes
import Meanings
import Model
import Text

// MARK: - The secrets and templates that the project's own files declare

extension StackExport {
    /// The variables that name a secret in a template, or that `x-env` adds.
    mutating func variablesFromSecrets(of spec: ServiceSpec) throws(Failure) -> [String: String] {
        let program = spec.task?.program ?? ProgramSpec()
        var variables: [String: String] = [:]
        for (name, text) in program.variables.sorted(by: { $0.key < $1.key }) where text.namesSecretOrConfig {
            let subject = "the variable \(name) of \(found.key(of: spec))"
            guard let filled = try fillTemplate(SecretBox(text: text), of: subject, for: program) else { continue }
            variables[name] = try Self.text(of: filled, named: subject)
        }
        for reference in program.secrets {
            guard let name = reference.target?.variable, !name.isEmpty else { continue }
            let subject = "secret \(reference.secretName)"
            guard name != "*" else {
                notes.append("\(found.key(of: spec)) gets \(subject) as a file, and no longer its keys as variables")
                continue
            }
            variables[name] = try Self.text(of: values(reference.secretName), named: subject)
        }
        return variables
    }

    /// Gives each secret a file, and each config that Compose could not fill in.
    mutating func exportItems(of stack: StackDefinition) throws(Failure) {
        let programs = stack.services.compactMap { $0.task?.program }
        for item in stack.secrets {
            let user = programs.first { $0.secrets.contains { $0.secretName == item.name } }
            guard let user else { continue }
            guard let value = try values(item.name) else {
                notes.append("the backup has no value of secret \(item.name), so its declaration stays")
                continue
            }
            if item.source == .driver {
                notes.append("secret \(item.name) comes from a driver, and a login from one ends with its secret")
            }
            try addFile(value, for: item, among: "secrets", user)
        }
        for item in stack.configs {
            guard let user = programs.first(where: { $0.configs.contains { $0.configName == item.name } }) else {
                continue
            }
            if let text = text(of: item) {
                if item.templating != nil { try addFile(text, for: item, among: "configs", user) }
            } else if case .environment = item.source {
                continue
            } else {
                notes.append("give config \(item.name) a file; conclave config inspect --pretty shows its text")
            }
        }
    }

    private func text(of config: StackDefinition.Item) -> SecretBox? {
        switch config.source {
        case .content(let text): SecretBox(text: text)
        case .file(let path):
            (try? found.reader.context.text(path).get()).map { SecretBox(SecretBytes(copying: Bytes($0))) }
        case .external, .environment, .command, .generated, .driver, .member: nil
        }
    }

    private mutating func addFile(
        _ value: SecretBox, for item: StackDefinition.Item, among kind: String, _ user: ProgramSpec
    ) throws(Failure) {
        let content = item.templating == nil ? value : try fillTemplate(value, of: item.name, for: user) ?? value
        let path = "\(kind)/\(item.name)"
        if !mountedFiles.contains(where: { $0.path == path }) { mountedFiles.append((path, content)) }
        declarations[kind, default: [:]][item.key] = path
    }

    /// `nil`: it needs more than the program's secrets and variables, which a note then says.
    private mutating func fillTemplate(_ text: SecretBox, of subject: String, for program: ProgramSpec) throws(Failure)
        -> SecretBox?
    {
        var secrets: [String: SecretBox] = [:]
        for reference in program.secrets {
            secrets[reference.target?.name ?? reference.secretName] = try values(reference.secretName)
        }
        let inputs = PayloadTemplate.Inputs(
            context: .null,
            content: { kind, name throws(TextError) in
                guard kind == .secret, let value = secrets[name] else { throw .invalid("it has no value") }
                return value
            }, variable: { program.variables[$0] ?? "" })
        var work = PayloadTemplate.Limits.workBytes
        if let filled = try? PayloadTemplate.fill(text, isSecret: true, from: inputs, within: &work) {
            return filled.text
        }
        notes.append("fill in the template of \(subject) by hand, since it needs more than secrets")
        return nil
    }
}
