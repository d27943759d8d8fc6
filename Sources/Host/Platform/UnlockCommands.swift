import Bytes
import Model

package enum UnlockOutput: Sendable {
    case text(SecretBox)
    /// Without anything that the command has printed on standard output.
    case failure(Fault)
}

/// Runs the shell command whose output opens a locked manager. On the loop's thread.
package protocol UnlockCommands: AnyObject {
    /// - Parameter done: called once, never inside the call, and within a time limit.
    func runUnlockCommand(_ line: String, done: @escaping (UnlockOutput) -> Void)
}
