import Meanings
import Model

/// The output of `systemctl show`: for each unit, lines of `Name=value` and then an empty line.
package struct UnitListing {
    private var units: [[Substring: Substring]] = []

    private static let dependencies: [Substring] = ["RequiredBy", "BoundBy", "WantedBy"]

    /// The command whose output `dependents` reads.
    package static func command(gatesOf folders: [GrantPosition]) -> [String] {
        command(dependencies.joined(separator: ","), of: folders.map { GrantedFolder.gateUnit(of: $0.grant) })
    }

    /// The command whose output `states` reads.
    package static func command(units: [String]) -> [String] {
        command("MainPID,ActiveState,Result,NRestarts,Job,RefreshOnReload,Type,ControlGroup", of: units)
    }

    private static func command(_ properties: String, of units: [String]) -> [String] {
        ["systemctl", "show", "--property=Id,\(properties)", "--"] + units
    }

    package init(parsing text: String) {
        for block in text.split(separator: "\n", omittingEmptySubsequences: false).split(separator: "") {
            let pairs = block.map { $0.split(separator: "=", maxSplits: 1) }.filter { $0.count == 2 }
            units.append(Dictionary(pairs.map { ($0[0], $0[1]) }) { first, _ in first })
        }
    }

    /// The services that name the gate of one of `folders`, each with those folders.
    package func dependents(of folders: [GrantPosition]) -> [String: [GrantPosition]] {
        var found: [String: [GrantPosition]] = [:]
        for folder in folders {
            let gate = units.first { $0["Id"].map(Self.unquoted) == GrantedFolder.gateUnit(of: folder.grant) }
            let names = Self.dependencies.flatMap { gate?[$0]?.split(separator: " ") ?? [] }.map(Self.unquoted)
            for name in Set(names) where name.hasSuffix(".service") { found[name, default: []].append(folder) }
        }
        return found
    }

    package func states(of dependents: [String: [GrantPosition]]) -> [ConsumerState] {
        units.compactMap { unit in
            guard let name = unit["Id"].map(Self.unquoted), let folders = dependents[name] else { return nil }
            var seen = ConsumerState(.unit(name), name: "unit \(name.prefix(100))")
            let state = unit["ActiveState"] ?? ""
            for folder in folders { seen.folders[folder] = [] }
            seen.isJob = state == "activating" && unit["Type"] == "oneshot"
            seen.pid = state == "activating" && !seen.isJob ? 0 : max(0, Int32(unit["MainPID"] ?? "") ?? 0)
            if seen.pid == 0, state == "active" || state == "reloading" {
                seen.group = unit["ControlGroup"].map(String.init)
            }
            seen.isPassing = state.hasSuffix("activating") || unit["Job"] != nil
            seen.restarts = Int64(unit["NRestarts"] ?? "") ?? 0
            seen.refreshesCopies = unit["RefreshOnReload"]?.contains("credentials") == true
            if let result = unit["Result"], result != "success" { seen.crash = "failed with the result \(result)" }
            return seen
        }
    }

    /// A list may show a name that has a backslash as a shell would quote it.
    private static func unquoted(_ word: Substring) -> String {
        word.hasPrefix("\"") ? String(word.dropFirst().dropLast()).replacing("\\\\", with: "\\") : String(word)
    }
}
