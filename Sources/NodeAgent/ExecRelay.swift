import Bytes
import Model
import Seams

/// One program that runs inside a task for the asker at the other end of a stream.
final class ExecRelay {
    let stream: UInt32
    /// The program's name, as the asker gave it.
    let program: String
    /// `nil` while the program's user is being looked up; meanwhile input is buffered, up to the stream's credit.
    var execution: (any Execution)?
    private var early: [Bytes] = []
    private var endsEarly = false
    /// Bytes of input that have arrived and that the program has not consumed yet.
    private var owed = 0
    var isPaused = false
    /// The final message, sent after all output has left.
    var exit: ExecExit?
    /// Whether the asker is gone; then nothing more is sent.
    private(set) var isKilled = false
    /// Whether the asker waits only until the program has started.
    let isDetached: Bool
    /// Whether the program is detached and has started.
    var isAlone = false

    init(_ stream: UInt32, _ start: ExecStart) {
        self.stream = stream
        program = start.command.first ?? ""
        isDetached = start.detached
    }

    func attachExecution(_ execution: any Execution) {
        self.execution = execution
        for bytes in early { execution.writeInput(bytes) }
        if endsEarly { execution.endInput() }
        early = []
    }

    /// Takes ownership of `bytes`, which may hold a secret. Their credit is owed until the program has consumed them.
    ///
    /// - Returns: the number of bytes that were dropped because the program has ended.
    func passInput(_ bytes: Bytes, end: Bool) -> Int {
        guard exit == nil else {
            bytes.wipe()
            return bytes.count
        }
        owed += bytes.count
        if let execution {
            if !bytes.isEmpty { execution.writeInput(bytes) }
            if end { execution.endInput() }
        } else {
            if !bytes.isEmpty { early.append(bytes) }
            endsEarly = endsEarly || end
        }
        return 0
    }

    func takeOwed() -> Int {
        defer { owed = 0 }
        return owed
    }

    func killProgram() {
        isKilled = true
        for bytes in early { bytes.wipe() }
        early = []
        execution?.kill()
    }
}
