import Model

/// The names that daemon, volume plugin and systemd's units agree on.
package enum GrantedFolder {
    /// The volume plugin's name at an engine.
    package static let driver = "conclave"
    /// The volume plugin's socket in the daemon's run directory.
    package static let socketName = "grants.sock"

    package static func parent(in runDirectory: String) -> String { "\(runDirectory)/grants" }

    /// - Parameter volume: empty for the folder of units and bind mounts.
    package static func path(of grant: String, volume: String = "", in runDirectory: String) -> String {
        "\(parent(in: runDirectory))/\(grant)" + (volume.isEmpty ? "" : "@\(volume)")
    }

    /// The position whose path ends in `name`; `nil`: there is none.
    package static func position(named name: String) -> GrantPosition? {
        let grant = name.prefix { $0 != "@" }
        let position = GrantPosition(grant: String(grant), volume: String(name[grant.endIndex...].dropFirst()))
        return position.isValid && !name.hasSuffix("@") ? position : nil
    }

    /// The unit that a grant's units require.
    package static func gateUnit(of grant: String) -> String { "conclave-grant@\(grant).service" }

    /// What each refusal of a mount contains, so that the daemon finds the container by the engine's error.
    package static func refusalMark(of grant: String) -> String { "\(refusalPrefix)\(grant):" }
    package static let refusalPrefix = "conclave grant "
}
