import Bytes
import Meanings
import Model
import SharedRules
import Store
import Text

// Warnings about keys of a document that don't become variables.
//
// A service can take its variables from a *document*, a secret or config with many keys and values. A key is skipped if
// it is not a safe name for a variable, or if the service sets that variable itself. The program would just lack the
// value, so the reply names those keys. It never shows their values.

extension Caveats {
    /// The warnings about the version of its document that a service has, or that a rollout is bringing it.
    func documentCaveats(_ service: Service) -> [String] {
        guard let program = service.spec?.task?.program, let reference = program.document,
            let object = store.versioned(reference.source)
        else { return [] }
        let coming = store.activeRollout(of: object).flatMap { $0.state.isForward ? $0.steps[object.source]?.to : nil }
        let keys = keys(of: object, version: reference.pin == 0 ? coming ?? object.completed : reference.pin)
        let subject = "\(reference.source.kind) \(reference.name)"
        var lines = Self.skippedKeys(among: keys).map { ["\(subject): \($0)"] } ?? []
        let replaced = keys.filter(FileTarget.isVariableKey).filter(program.ownVariables.contains)
        if !replaced.isEmpty {
            lines.append("service \(service.name) keeps its own \(Names.list(replaced)), which \(subject) has too")
        }
        return lines
    }

    func documentCaveats(_ rollout: Rollout) -> [String] {
        guard rollout.state.isForward else { return [] }
        return rollout.steps.flatMap { services(withDocument: $0.source) }.flatMap(documentCaveats)
    }

    /// The warning about the values that a driver has given for a secret and the members of its set; `nil`: there is
    /// none. No client waits for a driver's poll, so the secret keeps the warning as a remark.
    package func documentRemark(on values: [SecretBox], of head: Secret) -> String? {
        let documents = zip([head] + store.members(of: head), values).filter { secret, _ in
            !services(withDocument: secret.source).isEmpty
        }
        return Self.skippedKeys(among: documents.flatMap { Self.keys(in: $1) })
    }

    private func services(withDocument source: Source) -> [Service] {
        store.serviceIDs(using: source).compactMap(store.service).filter { service in
            guard let reference = service.spec?.task?.program?.document else { return false }
            return reference.source == source && reference.pin == 0
        }
    }

    private func keys(of object: any Versioned, version number: UInt64) -> [String] {
        guard let version = object[version: number] else { return [] }
        switch object.source {
        case .secret(let id): return open(version.sealed, id).map(Self.keys) ?? []
        case .config: return Self.keys(in: SecretBox(SecretBytes(copying: version.data)))
        }
    }

    private static func keys(in value: SecretBox) -> [String] { (try? FlatDocument(value))?.members.map(\.name) ?? [] }

    private static func skippedKeys(among keys: [String]) -> String? {
        let skipped = keys.filter { !FileTarget.isVariableKey($0) }.map(FlatDocument.shownKey)
        guard !skipped.isEmpty else { return nil }
        return "PATH, LD_* and invalid names don't become variables, so these keys are skipped: \(Names.list(skipped))"
    }
}
