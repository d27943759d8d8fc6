import Bytes
import DriverContract
import Model
import Registries
import StoreAPIs
import Text

// MARK: - What every store's driver does with a value

extension Setting {
    static let registryUser = Setting(
        "registry-user", "a user of an image registry, whose password the value is", defaultValue: ""
    ).explained("The secret then holds the whole login, for --registry-login.")
}

extension DriverRun {
    /// How often a value that may change at any time is read, unless the secret has a schedule.
    static let pollSeconds: Int64 = 300

    /// The same for a value whose replacement locks its users out, so that tasks have the new one within 30 seconds.
    static let urgentPollSeconds: Int64 = 15

    /// The spread keeps the secrets of one deploy from asking in one wave for ever.
    func planNextPoll(isUrgent: Bool = false) throws(Failure) {
        let seconds = isUrgent ? Self.urgentPollSeconds : Self.pollSeconds
        if !hasSchedule { try report(.refresh, "+\(seconds - Int64.random(in: 0..<seconds / 5))") }
    }

    /// Writes the set's other fields.
    ///
    /// - Returns: the secret's own value.
    func deliver(_ value: [UInt8], withFieldsOf content: JSON, at path: JSONPath = .topLevel) throws(Failure) -> [UInt8]
    {
        var others: [String: String] = [:]
        for name in fields {
            do { others[name] = try content.textField(name, at: path) } catch {
                guard optionalFields.contains(name) else { throw error }
            }
        }
        try writeFields(others)
        let text = String(decoding: value, as: UTF8.self)
        guard self["registry-user"].isEmpty else {
            // As `docker login --password-stdin` does, this drops the line's end.
            return registryLogin(
                user: self["registry-user"], password: text.last?.isNewline == true ? String(text.dropLast()) : text)
        }
        guard Self.variable(StoreContract.registry).isEmpty || RegistryLogin(header: text) != nil else {
            throw Failure("a registry login needs a user", try: "add --driver-opt registry-user=NAME")
        }
        return value
    }

    /// A login as nodes send it to their engines.
    ///
    /// - Parameter server: the registry, unless the secret's label names one.
    func registryLogin(user: String, password: String, server: String = "") -> [UInt8] {
        let named = Self.variable(StoreContract.registry)
        let header = RegistryLogin(server: named.isEmpty ? server : named, user: user, secret: password).engineHeader
        return unsafe header.borrow { unsafe [UInt8]($0) }
    }
}

extension JSON {
    /// A field that must be there, and not be empty. No error quotes the document.
    func textField(_ name: String, at path: JSONPath = .topLevel) throws(Failure) -> String {
        let value: JSON
        do { value = try path.value(in: self, field: name) } catch { throw Failure(error) }
        let subject = name.isEmpty ? "the value at the JSON path" : "the field \(name)"
        guard let text = value.scalarText else {
            throw Failure("\(subject) is not a string or a whole number", try: "store it as a string")
        }
        guard !text.isEmpty else { throw Failure("\(subject) is empty") }
        return text
    }
}

extension Failure {
    init(_ miss: JSONPath.Miss) {
        switch miss {
        case .member(let name, let names):
            self.init(
                "the store's answer has no field \(name)",
                try: NearestName.find(name, in: names).map { "the field \($0)" } ?? "")
        case .index(let index):
            self.init("the store's answer has no element [\(index)]")
        case .element(let key, let text, let matches):
            self.init("the store's answer has \(matches == 0 ? "no element" : "several elements") with \(key)=\(text)")
        }
    }
}
