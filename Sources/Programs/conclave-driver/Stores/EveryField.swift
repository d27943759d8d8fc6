import Bytes
import Meanings
import Model
import StoreAPIs
import Text

// MARK: - All fields of a store's document, as one value

extension DriverRun {
    var takesEveryField: Bool { self["field"] == "*" }

    /// Reads a store's document. A fraction among all fields becomes a string, so that `1.10` arrives as it was written.
    func readDocument(_ bytes: [UInt8]) -> JSON? {
        try? JSON.read(Array(FileText.content(of: bytes)), fractionsAsText: takesEveryField)
    }

    /// The secret's own value: the field that the settings name, or all of them.
    func chosenValue(in content: JSON, at path: JSONPath = .topLevel) throws(Failure) -> [UInt8] {
        guard takesEveryField else { return Array(try content.textField(self["field"], at: path).utf8) }
        return try content.flatDocument(at: path)
    }
}

extension JSON {
    /// The fields as a flat JSON object. They are sorted, since a store's new order must not begin a rollout.
    fileprivate func flatDocument(at path: JSONPath) throws(Failure) -> [UInt8] {
        let found: [String]?
        do { found = try path.fieldNames(in: self) } catch { throw Failure(error) }
        guard let names = found else {
            throw Failure("the store's answer has no fields at the JSON path", try: "check json-path")
        }
        guard names.count <= FlatDocument.maxKeys else {
            throw Self.refusal("it has more than \(FlatDocument.maxKeys) keys")
        }
        var object = JSONObject()
        var lacks: [JSONPath.Miss] = []
        for name in names.sorted() {
            do { object.append(name, try path.value(in: self, field: name)) } catch {
                // 1Password leaves out the value of an empty field.
                guard case .member = error else { throw Failure(error) }
                lacks.append(error)
            }
        }
        if object.isEmpty, let lack = lacks.first { throw Failure(lack) }
        guard !object.isEmpty else { throw Self.refusal("it is empty, and would take every variable away") }
        let document = JSON.object(object).utf8
        do { _ = try FlatDocument(reading: document) } catch { throw Self.refusal("\(error)") }
        try Self.checkVariables(of: object)
        return document
    }

    /// The leader refuses a zero byte too, but it sees no value in a check, which would then pass.
    private static func checkVariables(of fields: JSONObject) throws(Failure) {
        for (name, value) in zip(fields.keys, fields.values) where FileTarget.isVariableKey(name) {
            guard value.string?.utf8.contains(0) == true else { continue }
            throw refusal("the key \(FlatDocument.shownKey(name)) can't become a variable: it has a zero byte")
        }
    }

    private static func refusal(_ why: String) -> Failure {
        Failure("the store's document can't be taken whole", why: why, try: "change it in the store")
    }
}
