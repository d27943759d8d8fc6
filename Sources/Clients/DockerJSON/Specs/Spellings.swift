import Model
import Wire

/// A client's own spellings of values that the stored spec has in another form, such as `/run/secrets/db` for `db`.
///
/// Ansible and Terraform compare texts, and would update such a service in every run. Spellings are labels of the
/// service, so they follow a rollback and restart no task. One is shown only while it still means what the spec says.
package struct Spellings {
    static let prefix = "conclave.as-written."

    private var texts: [String: String] = [:]

    package init(in labels: StringMap = StringMap()) {
        for (key, text) in labels.pairs where key.hasPrefix(Self.prefix) {
            texts[String(key.dropFirst(Self.prefix.count))] = text
        }
    }

    package var labels: [StringMap.Pair] { texts.map { (key: Self.prefix + $0.key, value: $0.value) } }

    package subscript(key: @autoclosure () -> String) -> String? { texts.isEmpty ? nil : texts[key()] }

    func list(_ key: String) -> [String]? { self[key]?.split(separator: ",").map(String.init) }

    func number(_ key: @autoclosure () -> String) -> UInt64? { self[key()].flatMap { UInt64($0) } }

    /// Records `written`, unless the spec will be shown that way anyhow.
    package mutating func record<Value: Equatable & LosslessStringConvertible>(
        _ key: String, _ written: Value, shown: Value?
    ) {
        if written != shown { texts[key] = written.description }
    }

    package mutating func recordList(_ key: String, _ written: [String], shown: [String]) {
        if written != shown { texts[key] = written.joined(separator: ",") }
    }
}

// MARK: - What a spelling means

extension Spellings {
    /// Rounds up, since 0 often stands for a default.
    package static func milliseconds(_ nanoseconds: UInt64) -> UInt64 {
        nanoseconds / 1_000_000 + (nanoseconds % 1_000_000 == 0 ? 0 : 1)
    }

    package static func capabilities(_ names: [String]) -> [String] { names.map { $0.uppercased() } }

    /// Swarm ignores a preference that names no label.
    package static func spread(_ descriptors: [String]) -> [String] {
        descriptors.compactMap { text in
            ["node.labels.", "engine.labels."].first { text.count > $0.count && text.lowercased().hasPrefix($0) }
                .map { $0 + text.dropFirst($0.count) }
        }
    }

    /// A target as the store has it. In a container, a config's relative target starts at `/`.
    package static func storedTarget(_ name: String, in tree: FileTree, isContainer: Bool) -> String {
        // The store refuses these.
        if name.isEmpty || name.hasSuffix("/") { return name }
        let path = name.split(separator: "/").filter { $0 != "." }.joined(separator: "/")
        guard name.hasPrefix("/") || isContainer && tree == .configs else { return path }
        return ("/" + path).hasPrefix(tree.folder + "/") ? String(path.dropFirst(tree.folder.count)) : "/" + path
    }

    package static func shownTarget(_ stored: String, in tree: FileTree, isContainer: Bool) -> String {
        isContainer && tree == .configs && !stored.hasPrefix("/") ? "\(tree.folder)/\(stored)" : stored
    }
}
