import CUV
import Glibc
import Platform

extension Loop: Signals {
    @discardableResult
    package func onSignal(_ number: Int32, _ handler: @escaping () -> Void) throws(SystemError) -> any Platform.Timer {
        try LoopSignal(self, number, handler)
    }
}

/// The signals among `numbers` that this process does not ignore. `nohup`, and a script's `&`, have a signal ignored so
/// that it won't end the program; a handler would undo that.
package func heededSignals(_ numbers: Int32...) -> [Int32] {
    numbers.filter { number in
        var action = sigaction()
        unsafe sigaction(number, nil, &action)
        return unsafe unsafeBitCast(action.__sigaction_handler.sa_handler, to: Int.self)
            != unsafeBitCast(SIG_IGN, to: Int.self)
    }
}

/// A signal handler on a libuv watcher, which frees itself when it is cancelled.
@safe
final class LoopSignal: Platform.Timer {
    /// Freed by libuv's close callback; `nil` once closing has begun.
    private var uv: UnsafeMutablePointer<uv_signal_t>?
    private var handler: (() -> Void)?
    private let loop: Loop

    init(_ loop: Loop, _ number: Int32, _ handler: @escaping () -> Void) throws(SystemError) {
        self.loop = loop
        self.handler = handler
        let uv = UnsafeMutablePointer<uv_signal_t>.allocate(capacity: 1)
        unsafe self.uv = uv
        unsafe uv_signal_init(loop.uv, uv)
        unsafe uv.pointee.data = Unmanaged.passRetained(self).toOpaque()
        let code = unsafe uv_signal_start(
            uv,
            { handle, _ in
                let signal = unsafe Unmanaged<LoopSignal>.fromOpaque(handle!.pointee.data).takeUnretainedValue()
                signal.loop.beginTurn()
                signal.handler?()
            }, number)
        guard code == 0 else {
            cancel()
            throw SystemError("handle signal", "\(number)", code: code)
        }
    }

    func cancel() {
        guard let handle = unsafe uv else { return }
        unsafe uv = nil
        handler = nil
        unsafe handle.closeHandle()
    }
}
