/// The features of the running kernel.
package enum Kernel {
    /// Whether the helper can mount a verification's view (`Helper/view.h`), which takes Linux 5.12.
    package static let mountsViews = isAtLeast([5, 12], release: SmallFile.text("/proc/sys/kernel/osrelease") ?? "")

    /// - Parameter release: as in `6.1.0-18-amd64`.
    static func isAtLeast(_ version: [Int], release: String) -> Bool {
        let numbers = release.split { !$0.isNumber }.prefix(version.count).compactMap { Int($0) }
        return !numbers.lexicographicallyPrecedes(version)
    }
}
