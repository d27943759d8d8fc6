import Model
import Wire

/// A reference to a secret or to a config; Docker's API treats both alike.
protocol TaskFileReference: Message {
    associatedtype Kind

    /// `secret` or `config`.
    static var kind: String { get }
    static var tree: FileTree { get }
    static var keys: (list: String, id: String, name: String) { get }

    var id: ID<Kind> { get set }
    var name: String { get set }
    var target: FileTarget? { get set }
    var version: UInt64 { get set }
    var reaction: Reaction? { get set }
}

extension TaskFileReference {
    /// Docker's JSON has no form for a variable, so its clients never see one.
    var isVariable: Bool { target?.isVariable == true }
}

extension SecretReference: TaskFileReference {
    static let kind = "secret"
    static let tree = FileTree.secrets
    static let keys = (list: "Secrets", id: "SecretID", name: "SecretName")

    var id: ID<SecretKind> {
        get { secretID }
        set { secretID = newValue }
    }

    var name: String {
        get { secretName }
        set { secretName = newValue }
    }
}

extension ConfigReference: TaskFileReference {
    static let kind = "config"
    static let tree = FileTree.configs
    static let keys = (list: "Configs", id: "ConfigID", name: "ConfigName")

    var id: ID<ConfigKind> {
        get { configID }
        set { configID = newValue }
    }

    var name: String {
        get { configName }
        set { configName = newValue }
    }
}
