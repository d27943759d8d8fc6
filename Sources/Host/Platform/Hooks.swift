import Bytes
import DriverContract
import Model

/// One run of a hook's or a driver's program on a manager.
package struct HookLaunch: Sendable {
    /// The hook or driver, and `obtain`, `prepare`, `retire`, `check` or `sessions`.
    package var hook: String
    package var program: String
    package var isOfDriver = false
    /// Whether a rollout or a retirement waits for this `check`, which therefore keeps its usual share of the processor.
    package var isAwaited = false
    /// `NAME=value`; never a secret's value.
    package var environment: [String]
    /// The program's standard input.
    package var value: SecretBox?
    /// The files that the program finds in a folder in memory, below `secrets/`, `values/` and `valid/`.
    package var files: [(path: String, content: SecretBox)] = []
    /// The files that are read from that folder at the end; standard output goes to the first.
    package var collected: [String] = []
    /// The names that mean services for this program, each with its tasks' addresses.
    package var hosts: [(name: String, addresses: [String])] = []
    /// The subset of the addresses that are in networks of the cluster.
    package var reached: [String] = []
    /// The only other addresses in those networks that the program may connect to; `nil`: all.
    package var openSubnets: [Subnet]?
    /// With `openSubnets`: addresses that are closed to the program, as are its own host's and link-local ones.
    package var closedHosts: [String]?
    /// With `openSubnets`: whether loopback is closed, if the host has a firewall.
    package var avoidsLoopback = false
    /// The inputs whose pieces are not hidden in the program's error: they are no secret, or it never quotes them.
    package var unmasked: [SecretBox] = []
    /// Whether the program gets the daemon's variables for an HTTP proxy.
    package var usesProxy = false
    /// A registry whose certificates the program finds below `secrets/`, since its user may be unable to read `certs.d`.
    package var registry: String?

    package init(hook: String, program: String, environment: [String], value: SecretBox?) {
        self.hook = hook
        self.program = program
        self.environment = environment
        self.value = value
    }
}

/// How a program has ended.
package struct HookEnd: Sendable {
    /// The reason for a failure, without any value; `nil`: the program succeeded.
    package var failure: Fault?
    /// The exit code, if it has a meaning.
    package var code: DriverExit?
    /// The collected files that are not empty, each cut at the size that no value reaches.
    package var files: [String: SecretBox] = [:]

    package init(failure: Fault?, code: DriverExit? = nil) {
        self.failure = failure
        self.code = code
    }

    /// Whether the program says that its login was refused.
    package var isRefusal: Bool { code == .refused }
}

/// Runs the programs that obtain values, and make and remove credentials. On the loop's thread.
package protocol Hooks: AnyObject {
    /// - Parameter done: called once, never inside the call.
    /// - Returns: a function that kills the program.
    func runHook(_ launch: HookLaunch, done: @escaping (HookEnd) -> Void) -> () -> Void

    /// Why this host can't run a driver; `nil`: it is installed.
    func absence(ofDriver name: String) -> String?

    /// When a driver's or a hook's program `check`, which it may lack, is to be run.
    func checking(by name: String, isOfDriver: Bool) -> DriverTraits.Checking

    /// Whether a folder of hooks has a driver with this name, which then runs in place of a shipped one.
    func hasOwnDriver(named name: String) -> Bool

    /// Finds what this host can run; `done` is not called if that is not known.
    func findSupport(done: @escaping (HookSupport) -> Void)
}

extension Hooks {
    package func checking(by name: String, isOfDriver: Bool) -> DriverTraits.Checking { .never }
    package func hasOwnDriver(named name: String) -> Bool { false }
    package func findSupport(done: @escaping (HookSupport) -> Void) {}
}
