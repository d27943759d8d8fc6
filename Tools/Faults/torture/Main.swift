import Bytes
import Glibc
import Linux
import Platform
import TestSupport

/// Runs real managers under full load and faults: acknowledged changes must survive all of them.
@main
struct Main {
    static func main() {
        guard let options = Options(Array(CommandLine.arguments.dropFirst())) else {
            say(Options.help)
            exit(CommandLine.arguments.contains("--help") ? 0 : 2)
        }
        guard getuid() == 0 else {
            say("torture: daemons, mounts and namespaces need root")
            exit(4)
        }
        enterOwnMounts()
        let torture = Torture(options)
        do throws(SystemError) {
            for signal in [SIGINT, SIGTERM, SIGHUP] {
                try torture.loop.onSignal(signal) {
                    say("interrupted")
                    torture.tearDown(keepsFiles: false)
                    exit(130)
                }
            }
        } catch {
            say("torture: signals can't be watched: \(error)")
            exit(1)
        }
        exit(torture.run() ? 0 : 1)
    }

    /// Restarts this program in its own mount namespace: its mounts vanish with it however it ends, and other daemons
    /// of this host do not see them.
    private static func enterOwnMounts() {
        let mark = "CONCLAVE_TORTURE_MOUNTS"
        guard unsafe getenv(mark) == nil else { return }
        unsafe setenv(mark, "own", 1)
        let script = """
            mkdir -p /run/conclave.d && mount -t tmpfs -o mode=0755 tmpfs /run/conclave.d && exec "$0" "$@"
            """
        let words =
            ["/usr/bin/unshare", "--mount", "/bin/sh", "-c", script, Options.program]
            + CommandLine.arguments.dropFirst()
        var arguments: [UnsafeMutablePointer<CChar>?] = unsafe words.map { unsafe strdup($0) }
        unsafe arguments.append(nil)
        unsafe execv(words[0], arguments)
        say("torture: \(words[0]) can't be run: error \(errno)")
        exit(1)
    }
}

/// Prints a line unbuffered, even to a file or a pipe.
func say(_ line: String) { try? StandardOutput.write(.init(utf8: line + "\n")) }
