import Model

/// One look at a task's writable mounts, for files that have the password of a rotating login.
package struct LoginLook: Equatable, Sendable {
    package var logins: [SoughtLogin]
    /// The files that are read in any case, as the task sees them.
    package var paths: [String]
    /// For how long other files are searched.
    package var budget: Duration

    package init(for logins: [SoughtLogin], rereading paths: [String], budget: Duration) {
        self.logins = logins
        self.paths = paths
        self.budget = budget
    }
}
