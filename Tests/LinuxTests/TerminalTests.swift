import Bytes
import Glibc
import Linux
import Platform
import TestSupport
import Testing

/// A pseudo-terminal of 24 rows and 80 columns: the user's end and the program's end.
private struct Terminal {
    let ours: OwnedDescriptor
    let theirs: OwnedDescriptor

    init() throws {
        // `TIOCSPTLCK` and `TIOCGPTPEER`, macros that Swift can't import.
        let (unlock, openPeer): (UInt, UInt) = (0x4004_5431, 0x5441)
        let ours = unsafe open("/dev/ptmx", O_RDWR | O_NOCTTY | O_CLOEXEC)
        var isLocked: Int32 = 0
        let unlocked = unsafe ioctl(ours, unlock, &isLocked)
        let theirs = ioctl(ours, openPeer, O_RDWR | O_NOCTTY | O_CLOEXEC)
        var size = winsize(ws_row: 24, ws_col: 80, ws_xpixel: 0, ws_ypixel: 0)
        let sized = unsafe ioctl(ours, UInt(TIOCSWINSZ), &size)
        try #require(ours >= 0 && unlocked == 0 && theirs >= 0 && sized == 0)
        (self.ours, self.theirs) = (OwnedDescriptor(ours), OwnedDescriptor(theirs))
    }
}

@Suite(.serialized) struct TerminalTests {
    @Test func `a hidden prompt reads a line without echo, and echo is back afterwards`() throws {
        let loop = Loop()
        let terminal = try Terminal()
        let stream = try loop.openPipeStream(terminal.ours)
        let recorder = Recorder()
        stream.startEvents(recorder)
        let theirs = terminal.theirs.number
        #expect(TerminalMode.isTerminal(theirs))
        #expect(TerminalMode.windowSize(theirs) == WindowSize(rows: 24, columns: 80))
        var count: Int?
        loop.job({
            guard let secret = try? SecretInput.ask("Key: ", on: theirs) else { return -1 }
            return secret.count
        }) { count = $0 }
        // Typed only once the prompt has appeared: until then echo is on.
        #expect(loop.wait { recorder.text.contains("Key: ") })
        stream.write([Bytes(utf8: "hunter2\n")])
        #expect(loop.wait { count != nil } && count == 7)
        #expect(!recorder.text.contains("hunter2"))
        stream.write([Bytes(utf8: "shown\n")])
        #expect(loop.wait { recorder.text.contains("shown") })
        terminal.theirs.close()
        #expect(loop.wait { recorder.reason != nil })
    }

    @Test(arguments: ["-----BEGIN KEY-----\nAAAA\n", String(repeating: "k", count: 5000) + "\n"])
    func `input that a terminal can't deliver whole is refused, not truncated`(pasted: String) throws {
        let loop = Loop()
        let terminal = try Terminal()
        let stream = try loop.openPipeStream(terminal.ours)
        let recorder = Recorder()
        stream.startEvents(recorder)
        let theirs = terminal.theirs.number
        var code: Int32?
        loop.job({ () -> Int32 in
            do throws(SystemError) {
                _ = try SecretInput.ask("Value: ", on: theirs)
                return 0
            } catch {
                return error.code
            }
        }) { code = $0 }
        #expect(loop.wait { recorder.text.contains("Value: ") })
        stream.write([Bytes(utf8: pasted)])
        #expect(loop.wait { code != nil } && code == EMSGSIZE)
        terminal.theirs.close()
        #expect(loop.wait { recorder.reason != nil })
    }

    @Test func `a prompt is hidden again when a stopped process continues`() throws {
        let terminal = try Terminal()
        var shell = termios()
        var after = termios()
        unsafe tcgetattr(terminal.theirs.number, &shell)
        let mode = try TerminalMode.hidden(terminal.theirs.number)
        // A shell restores its own mode when its user types Ctrl-Z, and again before it continues the process.
        unsafe tcsetattr(terminal.theirs.number, TCSANOW, &shell)
        kill(getpid(), SIGCONT)
        // Some thread of the process takes the signal.
        let end = ContinuousClock.now + scaled(.seconds(10))
        repeat {
            unsafe tcgetattr(terminal.theirs.number, &after)
        } while after.c_lflag & tcflag_t(ECHO) != 0 && ContinuousClock.now < end
        #expect(after.c_lflag & tcflag_t(ECHO) == 0)
        mode.restore()
        unsafe tcgetattr(terminal.theirs.number, &after)
        #expect(after.c_lflag & tcflag_t(ECHO) != 0)
        terminal.ours.close()
        terminal.theirs.close()
    }

    @Test func `a raw terminal returns to its earlier mode when it is restored`() throws {
        let terminal = try Terminal()
        var before = termios()
        var during = termios()
        var after = termios()
        unsafe tcgetattr(terminal.theirs.number, &before)
        let mode = try TerminalMode.raw(terminal.theirs.number)
        unsafe tcgetattr(terminal.theirs.number, &during)
        mode.restore()
        unsafe tcgetattr(terminal.theirs.number, &after)
        #expect(during.c_lflag & tcflag_t(ECHO | ICANON | ISIG) == 0)
        #expect(after.c_lflag == before.c_lflag && after.c_iflag == before.c_iflag)
        terminal.ours.close()
        terminal.theirs.close()
    }

    @Test func `standard input may be a file, and output is written before it closes`() throws {
        let loop = Loop()
        let scratch = TemporaryFolder()
        let text = String(repeating: "0123456789abcdef", count: 20_000)
        try LinuxFiles().replace(scratch["in"], with: Bytes(utf8: text), mode: 0o600)
        let input = try loop.openFile(scratch["in"], append: false)
        let output = try loop.openFile(scratch["out"], append: true)
        let recorder = Recorder()
        try loop.standardStream(input, writes: false).startEvents(recorder)
        #expect(loop.wait { recorder.reason == .ended } && recorder.text == text)
        let written = Recorder()
        let writer = try loop.standardStream(output, writes: true)
        writer.startEvents(written)
        writer.write([Bytes(utf8: text), Bytes(utf8: "end")])
        writer.close()
        #expect(loop.wait { written.reason == .closed })
        #expect(try LinuxFiles().read(scratch["out"], limit: 1 << 20).text == text + "end")
        // The streams have taken the descriptors over.
        #expect(!input.isOpen && !output.isOpen)
    }

    @Test func `an input that is waiting for data closes at once`() throws {
        let loop = Loop()
        let pipe = try loop.openPipe()
        let recorder = Recorder()
        let input = try loop.standardStream(pipe.read, writes: false)
        input.startEvents(recorder)
        input.close()
        #expect(loop.wait { recorder.reason == .closed })
        pipe.write.close()
    }
}
