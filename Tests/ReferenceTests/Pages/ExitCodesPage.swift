import DriverContract
import Model

@testable import conclave

/// The exit codes of `conclave`, of `conclaved`, and of drivers.
enum ExitCodesPage {
    /// The codes that a `Failure` can lead to; a test requires each to be in `clientCodes`.
    static let failureCodes = Set(FailureCode.names.map { FailureCode(rawValue: $0.0).exitCode })

    static let clientCodes: [(code: Int32, meaning: String)] = [
        (0, "The command succeeded."),
        (
            FailureCode.unspecified.exitCode,
            "The command failed for a reason that has no code of its own; for example, a service update was paused."
        ),
        (FailureCode.invalid.exitCode, "The command line or a value is invalid, or exceeds a [limit](Limits.md)."),
        (FailureCode.notFound.exitCode, "The object does not exist."),
        (
            FailureCode.denied.exitCode,
            "Permission was denied, the token or key is wrong, or this node is not a manager."
        ),
        (
            FailureCode.conflict.exitCode,
            """
            The request conflicts with the current state: the name is taken, the object is in use, `--revision` is out \
            of date, or the change needs `--force`. With `--wait`, a newer rollout has superseded this one.
            """
        ),
        (
            FailureCode.unavailable.exitCode,
            "The daemon or a manager can't be reached, or the cluster has no leader or is busy. Try again later."
        ),
        (FailureCode.locked.exitCode, "This manager is locked. Run `conclave swarm unlock`."),
        (
            FailureCode.timedOut.exitCode,
            "The command timed out. The change may or may not have been made, so check before you repeat it."
        ),
        (FailureCode.integrity.exitCode, "Stored data, such as a backup or an exported audit trail, is damaged."),
        (
            Session.changesPending,
            "Something is left to do: `--dry-run` found a change, a rollout is paused, a secret must be replaced by "
                + "hand, or an old login, password or signing key still works."
        ),
        (Convergence.rolledBack, "A service update or a rollout failed and was rolled back, or a rollback failed."),
        (
            ProblemCommands.problemFound,
            "`conclave status --check` found a [problem](Problems.md) that is not accepted."
        ),
        (125, "In `conclave exec` and `conclave run`, Conclave itself failed."),
        (FailureCode.notExecutable.exitCode, "The program that you asked to run can't be executed."),
        (FailureCode.programNotFound.exitCode, "The program that you asked to run was not found."),
        (130, "Ctrl-C stopped the waiting. The cluster keeps working on the change."),
    ]

    static func generate() -> ReferencePage {
        var page = ReferencePage(
            "Exit codes",
            """
            Each kind of failure has its own exit code. The wording of an error may change between releases, but its exit code
            does not, so [scripts](../Users/Scripts.md) should rely on the code.
            """, source: "the declared codes, with the meanings in Tests/ReferenceTests/Pages/ExitCodesPage.swift")
        page.addHeading("conclave")
        page.addTable(["Code", "Meaning"], clientCodes.map { ["\($0.code)", $0.meaning] })
        page.addParagraph(
            """
            - A command that is given several names tries all of them, and exits with the code of the first failure.
            - `conclave exec`, `conclave run` and `conclave service run` exit with the code of the program that they ran, \
            which can be any of the codes above.
            - A command that waits for an update or a rollout has no time limit unless you give `--timeout`.
            - `conclave status` prints what it knows, and then exits with \(FailureCode.unavailable.exitCode) on a manager \
            that has no leader (except with `--local`), and with \(FailureCode.locked.exitCode) on a locked manager. It \
            exits with 0 on a worker and outside a cluster. Problems change its exit code only with `--check`.
            """)
        addDaemon(to: &page)
        page.addHeading("Drivers and hooks")
        page.addParagraph(
            """
            A driver or hook succeeds only if it exits with 0. Any other code is a failure, and these codes have a special
            meaning. [Write a driver](../Users/Secrets/WriteSource.md) describes the programs `obtain`, `prepare`, `retire` and `check`.
            """)
        page.addTable(
            ["Code", "Meaning"], (0...255).compactMap(DriverExit.init).map { ["\($0.rawValue)", meaning(of: $0)] })
        return page
    }

    private static func addDaemon(to page: inout ReferencePage) {
        let damaged = FailureCode.integrity.exitCode
        page.addHeading("conclaved")
        page.addTable(
            ["Code", "Meaning"],
            [
                ["0", "A signal stopped the daemon."],
                ["\(FailureCode.invalid.exitCode)", "A [setting](Settings.md) is invalid."],
                [
                    "\(damaged)",
                    "The stored state is damaged, contradicts the leader's, or was written by a newer release.",
                ],
            ])
        page.addParagraph(
            """
            Code \(damaged) [needs an operator](../Users/Failures/ManagerLost.md), so systemd does not restart the daemon. After any
            other code it is safe to start the daemon again. The daemon handles these signals:
            """)
        page.addTable(
            ["Signal", "Effect"],
            [
                ["SIGHUP", "Reloads the [configuration file](Settings.md)."],
                ["SIGTERM, SIGINT", "Stops the daemon, and leaves its tasks running."],
                ["SIGUSR1", "Stops the daemon and its tasks."],
                [
                    "SIGUSR2",
                    """
                    Announces that the [host is shutting down](../Users/Cluster/Nodes.md#reboot-a-host). The daemon \
                    stops its tasks, so that they are replaced at once, and then exits.
                    """,
                ],
            ])
    }

    private static func meaning(of exit: DriverExit) -> String {
        switch exit {
        case .gone:
            "From `check`: the credential no longer exists. No login was attempted, so the check may be repeated."
        case .away: "The server does not answer. This is not a failure while the server's service is still starting."
        case .notYet:
            """
            From `prepare`: the credential does not work everywhere yet. The leader retries for up to five minutes. From \
            `aws`, `http`, `openbao` and `vault`: the store limits the rate of requests.
            """
        case .refused:
            """
            A login was refused, and repeating it could lock the account. The leader waits 20 minutes before it runs the \
            driver again, unless you request a run or change the settings. From `check`: the server refused the secret's \
            credential, and periodic checks stop.
            """
        case .seedRefused:
            """
            From `check`: the server refused the driver's own login, and periodic checks stop. From the `obtain` of `aws`, \
            `http`, `openbao` and `vault`: the store refused the token or key, which no other secret then tries.
            """
        }
    }
}
