@testable import CommandLine
@testable import conclave_gateway
@testable import conclave_volumes
@testable import conclave_web
@testable import conclaved

/// The daemons' settings, and the environment variables of `conclave`.
enum SettingsPage {
    /// A test compares these names with the variables that the source reads.
    static let clientVariables: [(names: [String], meaning: String)] = [
        (["CONCLAVE_HOST"], "The daemon to connect to, as with `--host`."),
        (["CONCLAVE_CONTEXT"], "The saved login to use, as with `--context`."),
        (["CONCLAVE_CREDENTIAL"], "The credential of a [CI user](../Users/Team/CI.md), which needs no saved login."),
        (["CONCLAVE_CLUSTER"], "The cluster that `conclave login --oidc` logs in to. The value is not secret."),
        (["CONCLAVE_ID_TOKEN"], "The CI job's OIDC token, for `conclave login --oidc`."),
        (
            ["ACTIONS_ID_TOKEN_REQUEST_URL", "ACTIONS_ID_TOKEN_REQUEST_TOKEN"],
            "GitHub Actions sets these. Without `CONCLAVE_ID_TOKEN`, they are used to request the job's OIDC token."
        ),
        (["DOCKER_CONFIG"], "The folder of Docker's `config.json`, for registry logins. The default is `~/.docker`."),
        (["DOCKER_AUTH_CONFIG"], "The text of that `config.json`, used if the file does not exist."),
        (["DOCKER_HOST"], "The engine that `import swarm` reads, unless `--from` names one."),
        (["HOME"], "The home directory, for the default folders and for `~` in a stack file."),
        (["XDG_CONFIG_HOME"], "Logins are saved in the folder `conclave` below this one. The default is `~/.config`."),
        (
            ["XDG_RUNTIME_DIR"],
            "`conclave proxy` creates its socket below this folder, or otherwise in `/tmp/conclave-UID`."
        ),
        (["SUDO_UID", "SUDO_GID"], "sudo sets these. `conclave dev` uses them to give you access to its cluster."),
        (["TERM"], "The value `dumb` turns off displays that redraw the terminal."),
    ]

    static func generate() -> ReferencePage {
        var page = ReferencePage(
            "Settings",
            """
            This page lists the settings of Conclave's daemons, and the environment variables that `conclave` reads. To change
            a setting of a running daemon, follow [the guide](../Users/Cluster/Settings.md).
            """, source: "the daemons' declarations of their options, and Tests/ReferenceTests/Pages/SettingsPage.swift"
        )
        page.addParagraph(
            """
            You can give a setting as an option (`--log-level debug`), as an environment variable, or as a line of the
            program's configuration file (`log-level = debug`). The option overrides the variable, and the variable overrides
            the file. To give a repeatable setting several values, repeat the option or the line, or separate the values in the
            variable with commas. In the file, `#` starts a comment. The package's files already set `monitor-socket`,
            `monitor-group` and `token-file`, which `conclave-web` needs.

            To *reload* the file of a running `conclaved`, run `systemctl reload conclaved` or send it SIGHUP. A reload applies
            only the settings that are marked so below; the others need a restart, which leaves tasks running. A misspelt
            line or variable keeps the daemon from starting, so run `conclaved config check` first.
            """)
        addProgram("conclaved", DaemonOptions.settings, isReloadable: DaemonOptions.isReloadable, to: &page)
        addProgram("conclave-gateway", conclave_gateway.Main.settings, to: &page)
        addProgram("conclave-web", conclave_web.Main.settings, to: &page)

        page.addHeading("conclave-volumes")
        page.addParagraph("This program has only options, and reads neither a configuration file nor variables.")
        page.addTable(
            ["Option", "Meaning", "Default"],
            conclave_volumes.Main.declaration.flags.map { [$0.markdownName, $0.markdownMeaning, $0.defaultValue.code] })

        page.addHeading("conclave")
        page.addTable(["Variable", "Meaning"], clientVariables.map { [$0.names.codeList, $0.meaning] })
        page.addParagraph(
            """
            A command connects according to the first of these that is set: `--host`, `--context`, `CONCLAVE_HOST`,
            `CONCLAVE_CONTEXT`, `CONCLAVE_CREDENTIAL`, and the saved login that `conclave context use` has selected. Otherwise it uses
            this host's control socket. A [stack file](StackFile.md) can read any variable.
            """)
        return page
    }

    private static func addProgram(
        _ name: String, _ settings: Settings, isReloadable: (String) -> Bool = { _ in false },
        to page: inout ReferencePage
    ) {
        page.addHeading(name)
        page.addParagraph(
            """
            The configuration file is \(settings.fileFlag.defaultValue.code). To read another file, give `--config` or set
            \(settings.variable("config").code).
            """)
        page.addTable(
            ["Setting", "Meaning", "Default", "Variable"],
            settings.flags.map { flag in
                let meaning = [flag.markdownMeaning, isReloadable(flag.name) ? "A reload applies it." : ""]
                let defaultValue = flag.takesValue ? flag.defaultValue : "false"
                return [flag.markdownName, meaning.paragraph, defaultValue.code, settings.variable(flag.name).code]
            })
    }
}
