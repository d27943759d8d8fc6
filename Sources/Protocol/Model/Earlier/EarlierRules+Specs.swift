extension EarlierRules {
    /// Whether the level refused a spec for its variables, or for a `verify` beside a restart.
    package func refusesVariables(of task: TaskSpec?) -> Bool {
        if lacksDocuments, task?.program?.document != nil { return true }
        return lacksSecretVariables && task.hasHiddenVariablesOrVerifiedRestart
    }
}
