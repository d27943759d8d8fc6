@testable import CommandLine
@testable import conclave
@testable import conclave_driver
@testable import conclave_gateway
@testable import conclave_net
@testable import conclave_volumes
@testable import conclave_web
@testable import conclaved

/// Every command of every program, from the declarations that also produce `--help`.
enum CommandsPage {
    static func generate() -> ReferencePage {
        var page = ReferencePage(
            "Commands",
            """
            This page lists every command and option of `conclave`, followed by the commands of the other programs. Each command
            prints the same text with `--help`. See also the [exit codes](ExitCodes.md) and the [settings](Settings.md).
            """, source: "the programs' declarations of their commands, in Sources/Programs")
        let client = Tree.program
        var commands: [(path: String, command: Verb)] = []
        client.visit(path: client.name) { commands.append(($0, $1)) }
        for (path, command) in commands.sorted(by: { $0.path < $1.path }) {
            addDescription(of: command, path: path, to: &page)
            if path == client.name { page.addParagraph("Every command of `conclave` accepts these options.") }
            addDetails(of: command, path: path, to: &page)
        }
        addServer(DaemonOptions.declaration, to: &page)
        addServer(conclave_gateway.Main.declaration, to: &page)
        addServer(conclave_web.Main.declaration, to: &page)
        addServer(conclave_volumes.Main.declaration, to: &page)
        conclave_net.Main.declaration.visit(path: "conclave-net") { addCommand($1, path: $0, to: &page) }
        addDriverProgram(to: &page)
        return page
    }

    /// A program whose own options are on the page of settings.
    private static func addServer<Action>(_ program: Command<Action>, to page: inout ReferencePage) {
        program.visit(path: program.name) { path, command in
            var command = command
            addDescription(of: command, path: path, to: &page)
            if path == program.name {
                page.addParagraph(
                    "The [settings](Settings.md#\(path)) list its options. `--version` shows its version.")
                command.flags = []
            }
            addDetails(of: command, path: path, to: &page)
        }
    }

    /// The help of each driver is on the page of drivers.
    private static func addDriverProgram(to page: inout ReferencePage) {
        let program = conclave_driver.Main.declaration
        program.visit(path: program.name) { path, command in
            var command = command
            let isDriver = ShippedDriver.all.contains { $0.name == command.name }
            if isDriver { command.discussion = "" }
            addCommand(command, path: path, to: &page)
            if isDriver { page.addParagraph("See [the driver's settings](Drivers.md#\(command.name)).") }
        }
    }

    private static func addCommand<Action>(_ command: Command<Action>, path: String, to page: inout ReferencePage) {
        addDescription(of: command, path: path, to: &page)
        addDetails(of: command, path: path, to: &page)
    }

    private static func addDescription<Action>(of command: Command<Action>, path: String, to page: inout ReferencePage)
    {
        page.addHeading(path)
        page.addCode(command.usageLine(path))
        let text = command.discussion.isEmpty ? command.summary + "." : command.discussion
        for paragraph in text.split(separator: "\n") { page.addParagraph(String(paragraph).prose) }
        guard !command.aliases.isEmpty else { return }
        let parent = path.dropLast(command.name.count)
        page.addParagraph("Also available as \(command.aliases.map { "\(parent)\($0)" }.codeList).")
    }

    private static func addDetails<Action>(of command: Command<Action>, path: String, to page: inout ReferencePage) {
        page.addTable(
            ["Option", "Meaning", "Default", "Variable"],
            command.flags.sorted { $0.name < $1.name }.map {
                [$0.markdownName, $0.markdownMeaning, $0.defaultValue.code, $0.variable.code]
            })
        page.addTable(
            ["Command", "Purpose"],
            command.commands.map { subcommand in
                let anchor = "\(path) \(subcommand.name)".replacing(" ", with: "-")
                return ["[\(subcommand.name.code)](#\(anchor))", subcommand.summary.prose + "."]
            })
        if !command.examples.isEmpty {
            page.addCode(command.examples.map { "# \($0.note)\n\($0.line)" }.joined(separator: "\n\n"))
        }
        page.addTable(["Not supported", "Advice"], unsupportedRows(of: command))
    }

    /// Docker's options and subcommands that the command refuses, with one row for each reason.
    private static func unsupportedRows<Action>(of command: Command<Action>) -> [[String]] {
        let options = command.refused.map { (name: ($0.key.count == 1 ? "-" : "--") + $0.key, reason: $0.value) }
        let subcommands = command.refusedCommands.map { (name: $0.key, reason: $0.value) }
        return Dictionary(grouping: options + subcommands, by: \.reason)
            .map { [$0.value.map(\.name).sorted().codeList, $0.key.prose] }.sorted { $0[0] < $1[0] }
    }
}
