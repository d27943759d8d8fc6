/// The paths at which a service's unnamed volumes hold nothing that must be kept.
package enum DisposablePaths {
    /// Programs keep only temporary files, caches and logs there.
    private static let ofSystem = ["/tmp", "/var/tmp", "/run", "/var/run", "/var/cache", "/var/log"]

    /// Whether `target` is at or below one of `marks`, or a folder of the system.
    package static func include(_ target: String, marks: [String] = []) -> Bool {
        (ofSystem + marks).contains { mark in
            target.split(separator: "/").starts(with: PlaceName.normalised(path: mark).split(separator: "/"))
        }
    }
}
