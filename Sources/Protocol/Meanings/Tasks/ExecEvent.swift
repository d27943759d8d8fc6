import Bytes
import Model

/// An event of a program run inside a task; `ended`, `failed` or `unreachable` comes last, after all output.
package enum ExecEvent: Hashable, Sendable {
    case started
    /// Standard output. The receiver owns the bytes and wipes them after use: a program may print a secret.
    case output(Bytes)
    /// Error output, owned and wiped likewise; never sent with a terminal.
    case errorOutput(Bytes)
    /// All input so far was taken.
    case inputDrained
    case ended(code: Int32)
    /// The program never ran: 125 our own failure, 126 not executable, 127 not found.
    case failed(code: Int32, reason: String)
    /// The task could not be reached, which says nothing about its health: its engine does not answer, it is paused, or
    /// the node lacks memory.
    case unreachable(reason: Fault)
}

extension ExecEvent {
    /// Wipes output that will not be delivered.
    package func wipe() {
        switch self {
        case .output(let bytes), .errorOutput(let bytes): bytes.wipe()
        case .started, .inputDrained, .ended, .failed, .unreachable: break
        }
    }
}
