import Meanings
import Model
import Platform

extension TaskLaunch {
    /// The options of `Helper/variables.h` for the task's program, or for `exec`, whose own variables win.
    ///
    /// - Parameter secrets: where the task sees the tree of secrets.
    /// - Returns: none, if there is no variable to set.
    package func variableOptions(in secrets: String = FileTree.secrets.folder, for exec: ExecLaunch? = nil) -> [String]
    {
        let given = Set((exec?.environment ?? []).map(\.variableName))
        let names = (spec.program?.hiddenVariables ?? []).filter { !given.contains($0) }
        var options = names.map { "variable=\($0)" }
        if spec.program?.document != nil {
            options.append("document=\(FileTarget.everyKey)")
            options += given.filter(FileTarget.isVariableKey).sorted().map { "spared=\($0)" }
        }
        guard !options.isEmpty else { return [] }
        let generation = exec?.stagedVariables.map { "\(secrets)/\($0)" } ?? secrets
        return ["variables=\(generation)/\(FileTarget.variablesFolder)"] + options
    }
}
