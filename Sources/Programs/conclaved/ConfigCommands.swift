import CommandLine
import Linux
import Text

import struct Model.Failure

/// `conclaved config`: the settings that a daemon would start with.
enum ConfigCommands {
    static let group = Tool("config", "Check or show the daemon's settings", commands: [check, defaults, show])

    private static let settings = DaemonOptions.settings

    static let check = Tool(
        "check", "Check the settings without starting the daemon",
        discussion: """
            Check the settings without starting the daemon. The first mistake is shown with its line and column, and the \
            exit code is 2.
            """,
        examples: [Example("conclaved config check --config new.conf", "Check a file before it is installed")],
        flags: [settings.fileFlag],
        action: .tool { parsed throws(Failure) in
            _ = try Accounts(try Tools.daemonOptions(parsed), LinuxFiles())
            Tools.printText("The settings are valid.\n")
            return 0
        })

    private static let show = Tool(
        "show", "Show each setting, and where its value comes from", flags: [settings.fileFlag],
        action: .tool { parsed throws(Failure) in
            _ = try Tools.daemonOptions(parsed)
            var table = Table(["OPTION", "VALUE", "FROM"])
            for name in settings.flags.map(\.name) {
                table.append([name, parsed.list(name).joined(separator: ",").printable, parsed.origin(of: name)])
            }
            Tools.printText(table.text)
            return 0
        })

    private static let defaults = Tool(
        "defaults", "Print a configuration file that explains every option",
        action: .tool { _ throws(Failure) in
            Tools.printText(settings.commentedFile)
            return 0
        })
}
