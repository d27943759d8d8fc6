/// A secret or a config: the source of a task's file.
public enum Source: Hashable, Comparable, Sendable {
    case secret(SecretID)
    case config(ConfigID)

    /// `secret` or `config`.
    public var kind: String { if case .secret = self { "secret" } else { "config" } }
}

/// A message that names a source by one of two IDs.
public protocol NamesSource {
    var secretID: SecretID { get set }
    var configID: ConfigID { get set }
}

extension NamesSource {
    @inlinable
    public var source: Source {
        get { configID == .none ? .secret(secretID) : .config(configID) }
        set {
            switch newValue {
            case .secret(let id):
                secretID = id
                configID = .none
            case .config(let id):
                secretID = .none
                configID = id
            }
        }
    }
}

extension SourceVersion: NamesSource {}
extension HeldVersion: NamesSource {}
extension RolloutStep: NamesSource {}
extension Release: NamesSource {}

extension Array where Element: NamesSource {
    /// The element for `source`.
    @inlinable
    public subscript(source: Source) -> Element? {
        get { first { $0.source == source } }
        set {
            switch (firstIndex { $0.source == source }, newValue) {
            case (let index?, let element?): self[index] = element
            case (let index?, nil): remove(at: index)
            case (nil, let element?): append(element)
            case (nil, nil): break
            }
        }
    }
}

extension SourceVersion {
    package init(_ source: Source, _ version: UInt64) {
        self.init()
        self.source = source
        self.version = version
    }
}

/// A task's use of a secret or of a config.
package struct SourceReference: Sendable {
    package let source: Source
    package let name: String
    /// 0: the reference follows the rollouts.
    package let pin: UInt64
    package let target: FileTarget?
    package internal(set) var reaction: Reaction?

    package init(_ secret: SecretReference) {
        source = .secret(secret.secretID)
        name = secret.secretName
        pin = secret.version
        target = secret.target
        reaction = secret.reaction
    }

    package init(_ config: ConfigReference) {
        source = .config(config.configID)
        name = config.configName
        pin = config.version
        target = config.target
        reaction = config.reaction
    }
}

extension TaskSpec? {
    /// The secrets and configs that the program gets as variables, or that its variables name.
    package var variableSources: Set<Source> {
        let named = Set(self?.program?.variableTemplates.flatMap(\.named) ?? [])
        return Set(
            files.enumerated().filter { $1.target?.isVariable == true || named.contains(UInt32($0)) }.map(
                \.element.source))
    }

    /// The secrets, then the configs, that a task sees as files; one source may have several. Each has the reaction
    /// that applies to it.
    package var files: [SourceReference] {
        var files =
            (self?.program?.secrets ?? []).map(SourceReference.init)
            + (self?.program?.configs ?? []).map(SourceReference.init)
        let shared = self?.program?.reaction
        let named = Set(self?.program?.variableTemplates.flatMap(\.named) ?? [])
        for index in files.indices {
            if files[index].target?.isVariable == true || named.contains(UInt32(index)) {
                files[index].reaction = .ofVariable(files[index].reaction, shared: shared)
            } else if let shared {
                files[index].reaction = shared.overridden(by: files[index].reaction)
            }
        }
        return files
    }

    /// Calls `body` with the source, pin and name of each of `files`, without the cost of that list.
    package func forEachFile(_ body: (Source, _ pin: UInt64, _ name: String) -> Void) {
        let secrets = self?.program?.secrets ?? []
        let configs = self?.program?.configs ?? []
        for index in secrets.indices {
            body(.secret(secrets[index].secretID), secrets[index].version, secrets[index].secretName)
        }
        for index in configs.indices {
            body(.config(configs[index].configID), configs[index].version, configs[index].configName)
        }
    }

    /// The same for `references`.
    package func forEachReference(_ body: (Source, _ pin: UInt64, _ name: String) -> Void) {
        forEachFile(body)
        if let login = self?.container?.registry { body(.secret(login.secretID), login.version, login.secretName) }
    }

    /// The files, then the credentials for the image's registry.
    package var references: [SourceReference] {
        files + (self?.container?.registry.map { [SourceReference($0)] } ?? [])
    }
}

extension Source {
    package var idText: String {
        switch self {
        case .secret(let id): id.description
        case .config(let id): id.description
        }
    }
}
