import Bytes
import Model
import SwarmMove
import Text
import Wire

/// A secret or a config of a Docker Swarm, as `docker inspect` shows it.
struct SwarmObject {
    enum Kind: String, CaseIterable { case config, secret }

    /// The label that gives a copy the ID of its original. Swarm never changes the content behind an ID.
    static let originLabel = "conclave.import.swarm-id"

    let kind: Kind
    let id: String
    let name: String
    private let spec: JSON

    init(_ kind: Kind, _ inspected: JSON) {
        self.kind = kind
        spec = inspected["Spec"] ?? .null
        id = inspected["ID"]?.string ?? ""
        name = spec["Name"]?.string ?? ""
    }

    /// Such as `secret db`.
    var key: String { "\(kind) \(name)" }

    /// The labels of the copy. An object stays in its stack.
    var labels: StringMap {
        var labels = StringMap(texts: spec["Labels"])
        labels[StackLabel.namespace] = labels[StackLabel.dockerNamespace]
        labels[Self.originLabel] = id
        return labels
    }

    var templating: Driver? { driverName("Templating").map { name in Driver { $0.name = name } } }

    /// A config's data.
    var data: Bytes { Bytes(spec["Data"]?.string.flatMap { Base64.bytes($0) } ?? []) }

    /// Why Swarm can't give out what was stored.
    var obstacle: Failure? {
        if let driver = driverName("Driver") {
            return Failure(
                .unspecified, "its value is not in Swarm, but comes from the plugin \(driver.printable)",
                try: "conclave secret create \(name), with the value from that plugin's store")
        }
        guard kind == .secret, templating != nil else { return nil }
        return Failure(
            .unspecified, "it is a template, and Swarm shows a task only the result",
            try: "conclave secret create --template-driver golang \(name) FILE")
    }

    private func driverName(_ key: String) -> String? { spec[key]?["Name"]?.string.flatMap { $0.isEmpty ? nil : $0 } }
}

// MARK: - Requests

extension SwarmObject {
    /// - Parameter value: that of a secret.
    func creation(with value: SecretBox?) -> Operation {
        switch kind {
        case .secret: .putSecret(putSecret(value))
        case .config: .putConfig(putConfig)
        }
    }

    /// The same as a piece of a stack.
    func piece(with value: SecretBox?) -> PieceContent {
        kind == .secret ? .secret(putSecret(value)) : .config(putConfig)
    }

    private func putSecret(_ value: SecretBox?) -> PutSecret {
        PutSecret {
            $0.spec = SecretSpec {
                $0.name = name
                $0.labels = labels
            }
            $0.value = value
        }
    }

    private var putConfig: PutConfig {
        let spec = ConfigSpec {
            $0.name = name
            $0.labels = labels
            $0.templating = templating
        }
        return PutConfig {
            $0.spec = spec
            $0.data = data
        }
    }

    /// The change that gives this content to the cluster's object of the same name.
    func replacement(with value: SecretBox?) -> PreviewChange {
        var change = PreviewChange()
        switch kind {
        case .secret:
            change.secret = ReplaceSecret {
                $0.reference = name
                $0.value = value
            }
        case .config:
            change.config = ReplaceConfig {
                $0.reference = name
                $0.data = data
            }
        }
        return change
    }
}
