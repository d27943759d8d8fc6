import Foundation

/// The tree of `Sources/README.md`: each module with what it may import.
struct Page {
    /// One line of the tree.
    struct Row {
        var name: String
        /// `Sources/Group/Name`.
        var folder: String
        var arrows: [String]
        var line: Int
        /// The row has a star, which says that apply can reach the module.
        var isReplayed: Bool

        var isSimulation: Bool { folder.hasPrefix("Sources/Simulation/") }
    }

    static let path = "Sources/README.md"

    private(set) var rows: [Row] = []
    private var indexes: [String: Int] = [:]

    /// Reads the first fenced block whose first line is `Sources/`.
    ///
    /// Below a group's `  Group/`, a row is `    Name/  what it is  → A, B`, where `–` is no arrow at all. A star
    /// may stand in its indentation. The row of the C modules has no arrows and is not one of these.
    init(_ text: String, _ report: inout Report) {
        var isInside = false
        var group: Substring = ""
        for (offset, line) in text.split(separator: "\n", omittingEmptySubsequences: false).enumerated() {
            if line == "Sources/" { isInside = true }
            if isInside, line.hasPrefix("```") { break }
            if let heading = line.prefixMatch(of: #/\x20{2}(\w+)\//#) { group = heading.1 }
            guard isInside, let row = line.wholeMatch(of: #/\x20{2}[\x20*]\x20([\w-]+)/.* → (.+)/#) else { continue }
            let arrows = row.2 == "–" ? [] : row.2.split(separator: ", ").map(String.init)
            add(
                Row(
                    name: String(row.1), folder: "Sources/\(group)/\(row.1)", arrows: arrows, line: offset + 1,
                    isReplayed: line.hasPrefix("  *")), &report)
        }
        if rows.isEmpty { report.wrong(Self.path, 1, "there is no fenced tree that begins with Sources/") }
        for row in rows {
            for arrow in row.arrows where indexes[arrow] == nil {
                report.wrong(Self.path, row.line, "\(row.name) → \(arrow) points to no module")
            }
            let reached = closure(of: row.name)
            if reached.contains(row.name) { report.wrong(Self.path, row.line, "\(row.name) is part of a cycle") }
            for other in rows where reached.contains(other.name) && other.isSimulation && !row.isSimulation {
                report.wrong(Self.path, row.line, "\(row.name) reaches \(other.name), which is only for tests")
            }
        }
        checkStars(&report)
    }

    /// Whatever apply can import must give the same results for ever, so a new arrow must not widen that unnoticed.
    private func checkStars(_ report: inout Report) {
        let replayed = closure(of: "Applying").union(["Applying"])
        for row in rows where row.isReplayed != replayed.contains(row.name) {
            let mismatch =
                row.isReplayed ? "has a star, but apply can't reach it" : "has no star, but apply can reach it"
            report.wrong(Self.path, row.line, "\(row.name) \(mismatch)")
        }
    }

    private mutating func add(_ row: Row, _ report: inout Report) {
        if indexes[row.name] != nil { report.wrong(Self.path, row.line, "\(row.name) is listed twice") }
        indexes[row.name] = rows.count
        rows.append(row)
    }

    func row(_ name: String) -> Row? { indexes[name].map { rows[$0] } }

    /// The modules that `name` may import: its arrows and, transitively, theirs.
    func closure(of name: String) -> Set<String> {
        var reached: Set<String> = []
        var pending = row(name)?.arrows ?? []
        while let next = pending.popLast() {
            if reached.insert(next).inserted { pending += row(next)?.arrows ?? [] }
        }
        return reached
    }

    /// The one owner of each system library and of the C shim.
    static let owners = [
        "CSodium": "Cryptography", "CLZ4": "Compression", "CZlib": "Compression", "CUV": "Linux", "CLinux": "Linux",
        "CYAML": "Compose", "CMicroHTTP": "HTTPServing", "CSockets": "conclave-net", "CCurl": "conclave-driver",
    ]

    /// Modules of the toolchain that everything may import.
    static let toolchain: Set = ["Glibc", "Synchronization"]

    /// Why `module` may not depend on `other`; `nil` if it may.
    func refusal(_ module: String, _ other: String) -> String? {
        if let owner = Self.owners[other] {
            return owner == module ? nil : "\(other) belongs to \(owner) alone"
        }
        if other == module || closure(of: module).contains(other) { return nil }
        return "\(Self.path) has no arrow from \(module) to \(other)"
    }
}
