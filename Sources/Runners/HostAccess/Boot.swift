/// The host's current boot: PIDs from another boot are meaningless.
package enum Boot {
    package static var id: String {
        (SmallFile.text("/proc/sys/kernel/random/boot_id") ?? "unknown").split(separator: "\n").joined()
    }
}
