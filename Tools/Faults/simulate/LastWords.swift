import Glibc

/// The command that reproduces a run, printed by a signal handler when the run traps at a precondition.
enum LastWords {
    private static nonisolated(unsafe) var line: [UInt8] = []

    static func set(_ text: String) {
        unsafe line = Array((text + "\n").utf8)
        for number in [SIGILL, SIGTRAP] {
            signal(number) { number in
                // The process ends anyway, so it no longer matters whether reading an array is safe here.
                let words = unsafe LastWords.line
                _ = unsafe write(2, words, words.count)
                signal(number, SIG_DFL)
                raise(number)
            }
        }
    }
}
