import Bytes
import Meanings
import Model
import Testing
import Text
import Wire

@testable import Compose

/// A project's folder and its cluster, over several runs of `stack secure`.
struct SecuredProject {
    /// The stored values, by their keys.
    var values: [String: String] = [:]
    var running: [ServiceSpec] = []
    var lastFiles: [StackReader.File] = []
    private(set) var differing: Set<String> = []
    private(set) var difference: [String]?
    /// The specs of the stored values; one without a spec is as 0.11.0 has stored it.
    var specs: [String: SecretSpec] = [:]
    private(set) var left: [String] = []
    private(set) var advice: [String] = []
    private var logins: [Secret] = []
    private var definition = StackDefinition()

    var text: String { lastFiles.map { String(decoding: $0.text, as: UTF8.self) }.joined() }

    func variable(_ name: String, of service: String) -> String? {
        definition.services.first { $0.name == "shop_\(service)" }?.task?.program?.variables[name]
    }

    /// A variable as its task gets it.
    func filled(_ name: String, of service: String) -> String? {
        guard let template = variable(name, of: service) else { return nil }
        var bytes = Array(template.utf8)
        for action in EarlierSecrets.actions(in: template).reversed() {
            guard let value = values[action.key] else { return nil }
            bytes.replaceSubrange(action.range, with: (action.isEncoded ? Percent.encoded(value) : value).utf8)
        }
        return String(decoding: bytes, as: UTF8.self).replacing(#"{{"{"}}"#, with: "{")
    }

    func credentials(in text: String, dotEnv: String, also: Set<String> = []) throws -> (
        found: StackCredentials, reader: StackReader
    ) {
        var reader = StackReader(
            StackContext(stack: "shop", variables: [:], folder: "/srv") { _ in .success(Array(dotEnv.utf8)) })
        try reader.add(variablesOf: StackReader.File(name: ".env", text: Array(dotEnv.utf8)))
        let files = [StackReader.File(name: "f", text: Array(text.utf8))]
        let earlier = EarlierSecrets(secrets: secrets, running: running, lastFiles: lastFiles, files: files, reader)
        return (try StackCredentials.find(in: files, reader, also: also, after: earlier), reader)
    }

    /// Secures the file, and deploys the result.
    mutating func secure(
        _ text: String, dotEnv: String = "", also: Set<String> = [], rotates: Bool = false,
        readers: Set<String> = []
    ) throws {
        var (found, reader) = try credentials(in: text, dotEnv: dotEnv, also: also)
        let reuse = try SecretReuse(found.credentials, in: &found) { [values] value, key in values[key] == value }
        let schedule = rotates ? "7d" : found.earlier.schedule
        let plan = schedule.map { RotatingLogin.plan(every: $0, for: reuse.credentials, readers: readers, in: &found) }
        advice = plan?.undecided.map(\.advice) ?? []
        let secured = SecuredStack(found, moving: reuse.credentials, rotating: plan?.logins ?? [])
        for credential in secured.moved where !reuse.reused.contains(credential.key) {
            #expect(values.updateValue(credential.value, forKey: credential.key) == nil)
            specs[credential.key] = EarlierSecrets.spec(for: credential, in: "shop")
        }
        left = secured.leftovers.map(\.subject)
        differing = reuse.differing
        difference = lastFiles.isEmpty ? nil : secured.difference(from: lastFiles)?.lines
        lastFiles = secured.files
        definition = try reader.readStack(secured.files)
        running = definition.services
        logins = definition.secrets.filter { $0.source == .driver }.map { item in Secret { $0.spec = item.secretSpec } }
    }

    private var secrets: [Secret] {
        logins
            + values.keys.sorted().map { key in
                var spec = SecretSpec { $0.name = "shop_\(key)" }
                spec.labels[StackLabel.namespace] = "shop"
                spec.labels[KeptSecret.label] = KeptSecret.external.rawValue
                return Secret { $0.spec = specs[key] ?? spec }
            }
    }
}
