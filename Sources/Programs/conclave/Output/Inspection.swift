import CommandLine
import Meanings
import Model
import Text

extension Session {
    /// Shows each named object: an array of JSON, a template for each, or text for people.
    ///
    /// The objects that are found are shown even if others are not.
    func inspect(
        _ references: [String], pretty: ((JSON) -> String)? = nil, _ find: (String) throws(Failure) -> JSON
    ) throws(Failure) -> Int32 {
        var found: [JSON] = []
        var failures: [Failure] = []
        for reference in references {
            do throws(Failure) {
                found.append(try find(reference))
            } catch {
                failures.append(error)
            }
        }
        let format = parsed.text("format")
        if let pretty, parsed.has("pretty"), format == nil {
            printText(found.map(pretty).joined(separator: "\n"))
        } else {
            try showObjects(found, format)
        }
        for failure in failures { reportFailure(failure) }
        return failures.first?.code.exitCode ?? 0
    }

    /// Shows objects as JSON, or each by a template.
    func showObjects(_ objects: [JSON], _ format: String?) throws(Failure) {
        guard let format else { return print(JSON.array(objects).indentedText) }
        if format == "json" { return print(JSON.array(objects).text) }
        do throws(TextError) {
            let template = try Template(format.unescaped)
            for object in objects { print(try template.fill(object)) }
        } catch {
            throw Failure(.invalid, "\(error)")
        }
    }
}

/// The parts of objects as text for people.
enum Showing {
    /// `a=b,c=d`, as lists show labels.
    static func line(_ pairs: [(key: String, value: String)]) -> String {
        pairs.map { "\($0.key)=\($0.value)" }.joined(separator: ",")
    }

    /// An object's JSON with `SelectedVersion`, if the reference names one.
    ///
    /// - Throws: `notFound`.
    static func selecting(_ reference: VersionReference, of object: some Versioned, in json: JSON) throws(Failure)
        -> JSON
    {
        guard reference.number != 0, var members = json.object else { return json }
        let number = try reference.version(of: object, else: 0).number
        members["SelectedVersion"] = json["Versions"]?.array?.first { $0["Number"] == JSON(number) }
        return .object(members)
    }

    /// The lines for the `SelectedVersion` of an object's JSON.
    static func selectedVersion(in object: JSON) -> [(String, String)] {
        guard let version = object["SelectedVersion"] else { return [] }
        let headings = [
            ("State", "State"), ("CreatedAt", "Made at"), ("Author", "Made by"), ("Note", "Note"),
            ("ExpiresAt", "Expires at"),
            ("Generated", "Generated"), ("PublicKey", "Public key"), ("Credential", "Credential"),
            ("HookErr", "Hook error"),
        ]
        return [("Selected", "v\(version["Number"]?.integer ?? 0)")]
            + headings.map { ($1, version[$0]?.string ?? "") }.filter { !$1.isEmpty }
    }

    /// Lines of ` - key=value` under `Labels:`; empty without labels.
    static func pretty(labels: JSON?) -> String {
        guard let labels = labels?.object, !labels.isEmpty else { return "" }
        return "Labels:\n"
            + zip(labels.keys, labels.values).map { " - \("\($0)=\($1.string ?? "")".printable)\n" }.joined()
    }

    /// Lines for `block`, of an object's fields. A field that is absent, or is no text, is shown empty.
    static func lines(of fields: KeyValuePairs<String, JSON?>) -> [(String, String)] {
        fields.map { ($0.key, $0.value?.string ?? "") }
    }

    /// One line per heading and text; the texts begin in the same column.
    ///
    /// - Parameter width: longer texts are wrapped; `nil`: none is.
    static func block(_ pairs: [(String, String)], width: Int? = nil) -> String {
        let widest = (pairs.map(\.0.count).max() ?? 0) + 2
        return pairs.map { head, text in
            // A line without a head continues the one before it.
            let label = head + (head.isEmpty ? " " : ":")
            if let width { return Wrap.hanging(label, text.printable, indent: widest + 1, width: width) + "\n" }
            return label + String(repeating: " ", count: widest - head.count) + text.printable + "\n"
        }.joined()
    }

    /// - Parameter width: the columns give way to it as `fits` say; `nil`: every row is one whole line.
    static func table(_ table: Table, _ fits: [Table.Fit], width: Int?) -> String {
        width.map { table.text(fitting: $0, fits) } ?? table.text
    }
}
