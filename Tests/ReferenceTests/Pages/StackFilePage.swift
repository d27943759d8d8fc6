@testable import Compose

/// Every key of a stack file: the described keys, and those that the reader ignores or refuses.
enum StackFilePage {
    static func generate() throws -> ReferencePage {
        var page = ReferencePage(
            "Stack files",
            """
            This page lists every key that [`conclave stack deploy`](../Users/Services/DeployStack.md) knows. Conclave reads Compose
            files of every version, and Swarm's. Where the two programs disagree it follows Compose, except for
            [these differences](#differences-from-compose).
            """, source: "the stack reader in Sources/Clients/Compose, and the tables in Tests/ReferenceTests/Stacks")
        addRules(to: &page)
        let uses = try StackKeyUses()
        for group in StackKeyGroup.all {
            page.addHeading(group.title)
            if !group.introduction.isEmpty { page.addParagraph(group.introduction) }
            let described = group.keys.map { [$0.names.codeList, $0.status.rawValue, $0.note] }
            page.addTable(["Key", "Status", "Notes"], described + unsupportedRows(of: group, uses))
        }
        page.addHeading("Differences from Compose")
        page.addParagraph(
            "Besides the keys that are ignored or refused above, these are all that we know of. A stack's first deploy "
                + "prints those that apply to its files, and `--notes` prints them again.")
        page.addTable(["Subject", "Compose", "Conclave"], differences)
        SettingLabels.add(to: &page)
        return page
    }

    private static let differences = [
        [
            "A default with a hash, as in `${USERS:-ann:$2y$05$abc}`, in a file with `version: 3` and `deploy`",
            "reads `$abc` as a variable.", "keeps it, as Swarm does.",
        ],
        [
            "The project's name", "takes it from `name`, `COMPOSE_PROJECT_NAME` or the folder.",
            "takes it from the command line, with a note if the files have another.",
        ],
        [
            "Unquoted values such as `1.10`, `007`, `True` and `2024-01-01`", "converts them, as to `1.1`.",
            "keeps them as written, with a note for a variable.",
        ],
        [
            "An unquoted `;`, `&`, `<`, `>` or vertical bar in a `command` or `entrypoint` line",
            "drops the rest of the line.", "passes it on as text.",
        ],
        ["A backslash within double quotes in such a line", "drops it.", "keeps it, as a shell does."],
        ["An empty `command` or `entrypoint`", "clears the image's.", "keeps the image's, with a note."],
        [
            "`{{` in a variable, a host name or a mount", "keeps it.",
            "reads a [template](../Users/Secrets/Templates.md), as Swarm does.",
        ],
        [
            "A service without `restart`", "leaves it stopped.",
            "restarts it, unless another service awaits its completion.",
        ],
        ["`depends_on` without a condition", "starts that service first.", "starts both at once."],
        [
            "A failing health check", "marks the container.",
            "replaces the task. A service's name leads only to healthy tasks.",
        ],
        [
            "`container_name`", "names the container.",
            "makes it a name in the networks. In a `bridge` network, a new name or link reaches only new tasks, and Podman resolves no link.",
        ],
        [
            "A port without a published number", "chooses a free port of the host.",
            "chooses a port from 30000 on, at every node.",
        ],
        ["A published port", "opens it on its host.", "opens it on every node, unless it has `mode: host`."],
        [
            "`mem_reservation`, and reservations in `deploy`", "sets a soft limit.",
            "reserves room: a task waits for a node that has it.",
        ],
        ["`platform`", "emulates another processor, where it can.", "waits for a node that has it."],
        [
            "`build`", "builds the image.",
            "runs the image that you have built. Without `image`, its name is `STACK-SERVICE`.",
        ],
        [
            "A missing source of a bind mount", "creates it at every start.",
            "creates it [only at the first](../Users/Services/DeployStack.md#where-relative-mounts-lie), and an absolute one only with `create_host_path`.",
        ],
        [
            "An image's `VOLUME` without a mount", "keeps its files across images, even if nothing wrote to them.",
            "[keeps what was written](../Users/Services/Volumes.md#unnamed-volumes), unless a new image brings other files.",
        ],
        ["A rebuilt image of the same tag", "runs it at the next `up`.", "runs it with `--resolve-image always`."],
        [
            "A secret's or config's `file`", "mounts it from the host.",
            "stores it in the cluster, where only a deploy changes it.",
        ],
        ["No file in the current folder", "looks in the folders above.", "asks for `-c`."],
    ]

    private static func addRules(to page: inout ReferencePage) {
        page.addTable(
            ["Status", "Meaning"],
            [
                ["works", "The key works as in Swarm."],
                ["differs", "The key works, but Swarm treats it differently or does not support it."],
                ["extension", "Only Conclave reads the key."],
                [
                    "ignored",
                    "The key has no effect. The deploy prints a note if something then behaves differently.",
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
            `$$` for a dollar sign. Variables come from your environment, and then from the files of `--env-file`, or the file `.env`
            next to the first stack file. Unlike Swarm, Conclave also expands variables within a default.

            A later stack file is merged into the earlier files. The tag `!override` replaces an earlier value, and `!reset`
            removes it.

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
