import Compose
import HostChecks
import Text

/// What the user is told before and after an upgrade with stopped managers.
extension StoppedUpgrade {
    /// For a manager with a leader: lists the running tasks that stop when their node loses the managers.
    package static let partitionScript =
        HostFacts.preamble + #"""
            services=$(conclave service ls --quiet) || exit
            for service in $services; do
                setting=$(conclave service inspect --format '{{.Spec.TaskTemplate.OnPartition}}' "$service") || exit
                [ "$setting" != stop ] || conclave service ps --filter desired-state=running --format '{{.Name}} on {{.Node}}' "$service" || exit
            done
            """#

    /// The manager on which to run `partitionScript`; `nil`: none has a leader.
    package var informedManager: Host? { survey.managers.first { !$0.state.rows.isEmpty }?.host }

    /// The plan, to be shown before anything is stopped.
    ///
    /// - Parameter stopping: the lines of `partitionScript`; `nil`: it could not be run.
    package func announcement(stopping: [String]?) -> String {
        let managers = Self.names(survey.managers)
        guard !survey.hasPausedManager else {
            return "An earlier run has stopped the managers \(managers) for an upgrade, which this run finishes.\n"
        }
        let tasks =
            switch stopping {
            case nil: "Tasks keep running, except those with --on-partition stop."
            case let tasks? where tasks.isEmpty: "Tasks keep running."
            case let tasks?:
                "Tasks keep running, except these, which have --on-partition stop: "
                    + "\(tasks.joined(separator: ", ").printable)."
            }
        return """
            The cluster has feature level \(survey.level ?? 0), too old to run beside \(survey.version). So the upgrade will:

              1. stop all managers (\(managers)), and copy their state directories;
              2. stop each worker's daemon, copy its state directory, and upgrade it;
              3. upgrade the managers, and start them.

            The cluster accepts no change meanwhile, and replaces no task. \(tasks)

            """
    }

    /// Where the copies are, and what to do with them; empty: there is none.
    package var noteOnCopies: String {
        let lines = survey.nodes.flatMap { host, state in state.installation.copies.map { "    \(host.name): \($0)\n" }
        }
        guard !lines.isEmpty else { return "" }
        let earliest =
            survey.nodes.contains { $0.state.installation.copies.contains { $0.hasSuffix("copy-of-0.1.0") } }
            ? " For 0.1.0, rename the *.0.1.0 in /usr/local/bin and /etc/systemd/system back."
            : ""
        return """
            These copies of the state directories hold the cluster's keys. Delete them once the upgrade has proved good:

            \(lines.joined())
            To go back, and lose all changes since: remove the package on every host, which ends the tasks that the copies \
            don't know. Then replace the files of each state directory with those of its latest copy of the earlier \
            version, and install that version.\(earliest)

            """
    }

    /// The state in which a failure has left the cluster; empty: as it was.
    package var noteOnFailure: String {
        let paused = survey.nodes.filter(\.state.installation.isPaused)
        guard paused.isEmpty else {
            return "conclaved stays stopped on \(Self.names(paused)) until the same command finishes the upgrade. To "
                + "start it by hand instead, first delete \(PauseScripts.mark).\n"
        }
        let ahead = survey.workers.filter { !survey.needsPackage($0.state) }
        guard survey.isTooOldToRoll, !ahead.isEmpty else { return "" }
        return "\(Self.names(ahead)) will not work with the earlier managers, so their tasks without data also start "
            + "elsewhere until the upgrade is finished.\n"
    }

    private static func names(_ hosts: [UpgradeSurvey.Known]) -> String {
        hosts.map(\.host.name).joined(separator: ", ")
    }
}
