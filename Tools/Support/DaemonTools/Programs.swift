import Linux
import Model
import Platform

/// The `PATH` of the programs that the tools start, as an entry of an environment.
let systemPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/// The first words of a command that runs in a named network namespace.
package func enteringNetwork(_ namespace: String) -> [String] { ["/usr/bin/nsenter", "--net=/run/netns/\(namespace)"] }

extension Loop {
    /// Runs a host program to completion; its output goes to this program's standard error.
    ///
    /// - Throws: when the program can't be started, does not end in time, or exits with a nonzero code.
    package func runToEnd(_ words: [String], limit: Duration = .seconds(30)) throws(Failure) {
        var status: ExitStatus?
        do throws(SystemError) {
            var request = SpawnRequest(program: words[0], arguments: words, environment: [systemPath])
            request.descriptors = [(1, .standardError), (2, .standardError)]
            try spawn(request).onExit { status = $0 }
        } catch {
            throw Failure(.unspecified, "\(words[0]) can't be run", why: "\(error)")
        }
        guard run(until: { status != nil }, limit: limit), status?.code == 0 else {
            throw Failure(.unspecified, "\(words.joined(separator: " ")) failed")
        }
    }
}
