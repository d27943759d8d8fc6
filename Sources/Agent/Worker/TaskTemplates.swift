import Bytes
import Meanings
import Model
import Text

/// The filled templates of one task. Each is cached until one of its inputs changes, so a change of another file does
/// not fill it again, and can't alter it without a notification.
package struct TaskTemplates: Sendable {
    enum Key: Hashable {
        case file(Source)
        case variable(String)
    }

    struct Refusal: Error {
        let reason: String
        /// The template, and what it had read.
        let culprits: Set<Source>
    }

    private struct Entry {
        let filled: PayloadTemplate.Filled
        let madeFrom: [TemplateInput: PublishedFile.Content]
        let cost: Int
    }

    /// As in `AssignedVersions`.
    var context = ""
    /// Why the task can't have its first files.
    var failure: String?
    private var entries: [Key: Entry] = [:]
    /// The files that the task had when the entries were filled. A grant's files can change while its task lives.
    private var layout: [[String]] = []
    /// The values as they appeared in replaced generations.
    private(set) var formerForms = FormerValues()
    /// The hidden file with the variables of the task's document.
    private(set) var documentVariables: SecretBox?

    var isEmpty: Bool { entries.isEmpty && formerForms.all.isEmpty && documentVariables == nil }

    subscript(key: Key) -> SecretBox? { entries[key]?.filled.text }

    /// The values as they appear in the filled templates, for hiding them in a program's output.
    var quotableForms: [SecretBox] { entries.values.flatMap(\.filled.inserted) + formerForms.all }

    /// Fills in all templates of a generation and expands its document, or changes nothing.
    mutating func fillAll(
        of spec: TaskSpec?, _ versions: [SourceVersion], contents: [TemplateInput: PublishedFile.Content]
    ) throws(Refusal) {
        let sources = versions.filter(\.isTemplate).map(\.source)
        let keys = sources.map(Key.file) + (spec?.program?.variableTemplates ?? []).map { Key.variable($0.name) }
        let filler = TemplateFiller(spec, context: context, contents: contents, templates: Set(sources))
        var next = [Key: Entry]()
        var replaced = [SecretBox]()
        var left = PayloadTemplate.Limits.workBytes
        let layout = spec.files.map { [$0.source.kind, $0.name, $0.target?.label ?? ""] }
        for key in keys {
            if layout == self.layout, let old = entries[key], old.cost <= left,
                old.madeFrom.allSatisfy({ contents[$0.key] == $0.value })
            {
                next[key] = old
                left -= old.cost
                continue
            }
            let before = left
            let (filled, read) = try filler.fillTemplate(key, within: &left)
            next[key] = Entry(filled: filled, madeFrom: contents.filter { read.contains($0.key) }, cost: before - left)
            replaced += entries[key]?.filled.inserted ?? []
        }
        documentVariables = try Self.expandDocument(of: spec?.program) {
            next[.file($0)]?.filled.text ?? contents[TemplateInput($0)]?.locked
        }
        entries = next
        self.layout = layout
        // All templates of a generation count as one file.
        if !replaced.isEmpty { formerForms.remember([replaced], files: 1) }
    }

    private static func expandDocument(of program: ProgramSpec?, content: (Source) -> SecretBox?) throws(Refusal)
        -> SecretBox?
    {
        guard let program, let document = program.document, let text = content(document.source) else { return nil }
        do { return try FlatDocument(text).variablesFile(for: program) } catch {
            throw Refusal(
                reason: "\(document.source.kind) \(document.name) can't be the task's variables: \(error)",
                culprits: [document.source])
        }
    }

    /// Forgets the results, when no file is a template any more or the task has ended.
    mutating func dropResults() {
        entries = [:]
        formerForms.dropAll()
        documentVariables = nil
    }
}
