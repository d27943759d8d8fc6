import Cryptography
import Model

/// The drivers' only access to the outside world: time, randomness, threads, sockets and files.
///
/// Implemented twice: on libuv and Linux, and by the simulator from one seed. Everything here except `files` is used
/// from the loop's thread alone, and all handlers run there, never inside the call that registered them.
package protocol Environment: AnyObject {
    var time: any Time { get }
    var work: any Work { get }
    var sockets: any Sockets { get }
    /// Synchronous; for use at start-up and inside jobs.
    var files: any Files { get }
    /// The work items in which earlier processes of this daemon crashed; usable from any thread.
    var quarantine: CrashQuarantine { get }
    /// A random generator for keys, nonces and IDs, for one thread's use: the kernel's, or seeded by the simulator.
    func makeGenerator() -> SecureGenerator
}

/// An environment that can also run programs, as runners need. The simulator is not a host and brings its own `Runner`.
package protocol Host: Environment {
    var processes: any Processes { get }
    var cgroups: any Cgroups { get }
}
