import HostAccess
import Meanings
import Model
import Platform
import Supervision
import TaskHelper

/// The helper as the first stage of a container's programs: it sets the variables from secrets. `Helper/starter.h`.
///
/// It lies beside the generations of the task's secrets. So it needs no mount of its own and no disk that allows
/// programs, and a running task keeps the one that it started with when the daemon is upgraded.
struct Starter {
    /// No target begins with two dots.
    private static let name = "..start"

    private let launch: TaskLaunch
    /// Where the container sees the tree of secrets.
    private let secrets: String

    /// `nil`: the task has no such variables.
    init?(_ launch: TaskLaunch, secrets: String) {
        guard launch.spec.program?.hasHiddenVariables == true else { return nil }
        self.launch = launch
        self.secrets = secrets
    }

    func options(for exec: ExecLaunch?) -> [String] { launch.variableOptions(in: secrets, for: exec) }

    /// The words that go before the container's command, or before that of `exec`.
    func words(for exec: ExecLaunch? = nil) -> [String] {
        ["\(secrets)/\(Self.name)", "starter"] + options(for: exec) + ["--"]
    }

    func install() throws(RunnerError) {
        guard let folder = launch.secretsDirectory else { return }
        try SmallFile.replace("\(folder)/\(Self.name)", Helper.bytes, mode: 0o555)
    }
}
