@testable import Compose

/// Every key of a stack file: the described keys, and those that the reader ignores or refuses.
enum StackFilePage {
    static func generate() throws -> ReferencePage {
        var page = ReferencePage(
            "Stack files",
            """
            This page lists every key that [`conclave stack deploy`](../Users/Services/DeployStack.md) knows. Conclave reads Swarm's
            file formats 3.0 to 3.13. Where Swarm and the Compose specification disagree, it follows Compose and prints a warning.
            """, source: "the stack reader in Sources/Clients/Compose, and the tables in Tests/ReferenceTests/Stacks")
        addRules(to: &page)
        let uses = try StackKeyUses()
        for group in StackKeyGroup.all {
            page.addHeading(group.title)
            if !group.introduction.isEmpty { page.addParagraph(group.introduction) }
            let described = group.keys.map { [$0.names.codeList, $0.status.rawValue, $0.note] }
            page.addTable(["Key", "Status", "Notes"], described + unsupportedRows(of: group, uses))
        }
        SettingLabels.add(to: &page)
        return page
    }

    private static func addRules(to page: inout ReferencePage) {
        page.addTable(
            ["Status", "Meaning"],
            [
                ["works", "The key works as in Swarm."],
                ["differs", "The key works, but Swarm treats it differently or does not support it."],
                ["extension", "Only Conclave reads the key."],
                [
                    "ignored",
                    "The key has no effect, and the deploy usually prints a note. Swarm ignores most such keys too.",
                ],
                [
                    "refused",
                    "The deploy fails. With `--ignore-unsupported`, a refused Compose key is skipped instead.",
                ],
            ])
        page.addParagraph(
            """
            Any other key is an error, except your own keys that start with `x-` but not with `x-conclave-`. Paths are relative
            to the first stack file, and `~` is your home directory.

            Values can use variables, as `$NAME` or `${NAME}`, with Compose's operators `:-`, `-`, `:?`, `?`, `:+` and `+`. Write
            `$$` for a dollar sign. Variables come from your environment, and then from the file `.env` next to the first stack
            file. Unlike Swarm, Conclave also expands variables within a default.

            A later stack file is merged into the earlier files. The tag `!override` replaces an earlier value, and `!reset`
            removes it. Values such as `1.10`, `007` and `2024-01-01` stay as written, while Swarm converts them to numbers and
            times.

            Each object belongs to the stack that created it. The labels `conclave.stack.namespace` and
            `com.docker.stack.namespace` record that stack, and can't be changed.
            """)
    }

    /// The keys without a description, with one row for each of the reader's reasons.
    private static func unsupportedRows(of group: StackKeyGroup, _ uses: StackKeyUses) -> [[String]] {
        var names: [KeyUse: Set<String>] = [:]
        for (path, pathUses) in uses.byPath where !StackKeyGroup.describedPaths.contains(path) {
            guard let (owner, section) = innermostSection(of: path), owner.title == group.title else { continue }
            let name = String(path.dropFirst(section.isEmpty ? 0 : section.count + 1))
            for use in pathUses { names[use, default: []].insert(name) }
        }
        return names.compactMap { use, keys -> [String]? in
            switch use {
            case .ignored(let reason): [keys.sorted().codeList, "ignored", reason.prose.sentence]
            case .refused(let reason): [keys.sorted().codeList, "refused", reason.prose.sentence]
            case .read, .readAsSection: nil
            }
        }.sorted { ($0[1], $0[0]) < ($1[1], $1[0]) }
    }

    /// The longest section that contains the path, with the first group that describes that section.
    private static func innermostSection(of path: String) -> (group: StackKeyGroup, section: String)? {
        StackKeyGroup.all.flatMap { group in group.sections.map { (group: group, section: $0) } }
            .filter { $0.section.isEmpty || path.hasPrefix($0.section + ".") }
            .max { $0.section.count < $1.section.count }
    }
}
