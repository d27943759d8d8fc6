import Foundation
import Testing

extension Trait where Self == ConditionTrait {
    /// Marks a suite that can't share a process with others. It measures the whole process, waits for any child, or runs
    /// daemons and engines that must be cleaned up after it. `swift test` has one process for all suites, and skips it.
    ///
    /// `OWN_PROCESS` in `Tools/Testing/plan.py` matches the same suites.
    package static var ownProcess: Self {
        .enabled(
            if: ProcessInfo.processInfo.environment["CONCLAVE_OWN_PROCESS"] == "1",
            "this suite needs a process of its own, which Tools/test gives it")
    }
}
