import Foundation
import Testing

/// Whether `Tools/test` runs this suite, or somebody who has prepared as it does.
private let hasOwnProcess = ProcessInfo.processInfo.environment["CONCLAVE_OWN_PROCESS"] == "1"

// These traits skip tests only in a plain `swift test`.
extension Trait where Self == ConditionTrait {
    /// Marks a suite that can't share a process with others. It measures the whole process, waits for any child, or runs
    /// daemons and engines that must be cleaned up after it. `swift test` has one process for all suites.
    ///
    /// `OWN_PROCESS` in `Tools/Testing/plan.py` matches the same suites.
    package static var ownProcess: Self {
        .enabled(if: hasOwnProcess, "this suite needs a process of its own, which Tools/test gives it")
    }

    /// Marks a test that runs another program. `swift test` installs nothing, and skips the test if that is missing.
    /// `Tools/test` should have installed it, so there the test fails instead.
    package static func needs(_ program: String) -> Self {
        let path = ProcessInfo.processInfo.environment["PATH"] ?? ""
        let folders: [String] = path.components(separatedBy: ":") + ["/usr/sbin", "/sbin"]
        let isInstalled = folders.contains { FileManager.default.isExecutableFile(atPath: "\($0)/\(program)") }
        return .enabled(if: isInstalled || hasOwnProcess, "\(program) is not installed; Tools/test installs it")
    }
}
