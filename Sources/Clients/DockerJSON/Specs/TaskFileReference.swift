import Model
import Wire

/// A reference to a secret or to a config; Docker's API treats both alike.
package protocol TaskFileReference: Message {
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
    /// Docker's API has no form for a variable, so its clients never see one.
    package var isVariable: Bool { target?.isVariable == true }
}

extension SecretReference: TaskFileReference {
    package static let kind = "secret"
    package static let tree = FileTree.secrets
    package static let keys = (list: "Secrets", id: "SecretID", name: "SecretName")

    package var id: ID<SecretKind> {
        get { secretID }
        set { secretID = newValue }
    }

    package var name: String {
        get { secretName }
        set { secretName = newValue }
    }
}

extension ConfigReference: TaskFileReference {
    package static let kind = "config"
    package static let tree = FileTree.configs
    package static let keys = (list: "Configs", id: "ConfigID", name: "ConfigName")

    package var id: ID<ConfigKind> {
        get { configID }
        set { configID = newValue }
    }

    package var name: String {
        get { configName }
        set { configName = newValue }
    }
}
