import Bytes

/// One run of a hook on a manager.
package struct HookLaunch: Sendable {
    /// The hook's folder, and `prepare` or `retire`.
    package var hook: String
    package var program: String
    /// `NAME=value`; never a secret's value.
    package var environment: [String]
    /// The program's standard input.
    package var value: SecretBox

    package init(hook: String, program: String, environment: [String], value: SecretBox) {
        self.hook = hook
        self.program = program
        self.environment = environment
        self.value = value
    }
}

/// Runs the programs that make and remove credentials. On the loop's thread.
package protocol Hooks: AnyObject {
    /// - Parameter done: called once, never inside the call, with the reason for a failure (without the value) or `nil`.
    /// - Returns: a function that kills the program.
    func runHook(_ launch: HookLaunch, done: @escaping (String?) -> Void) -> () -> Void
}
