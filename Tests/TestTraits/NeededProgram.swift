import Foundation
import Testing

extension Trait where Self == ConditionTrait {
    /// Skips a test if a program is missing. `Tools/test` installs the program first, but `swift test` installs nothing.
    package static func needs(_ program: String) -> Self {
        let path = ProcessInfo.processInfo.environment["PATH"] ?? ""
        let folders = path.split(separator: ":") + ["/usr/sbin", "/sbin"]
        let isInstalled = folders.contains { FileManager.default.isExecutableFile(atPath: "\($0)/\(program)") }
        return .enabled(if: isInstalled, "\(program) is not installed; Tools/test installs it")
    }
}
