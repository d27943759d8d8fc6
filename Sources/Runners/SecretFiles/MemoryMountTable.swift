import HostAccess

/// Finds the kinds of mounted in-memory file systems.
///
/// Only the kernel's mount table shows whether a tmpfs may be swapped out, and that table has a line for each task. Reading it
/// for each task that a restarted daemon adopts would cost the square of their number. So it is read once, and again only for
/// a mount that it does not have.
package struct MemoryMountTable {
    private struct Entry {
        let device: String
        /// `nil`: not an in-memory file system.
        let kind: MemoryMount.Kind?
    }

    private let readTable: () -> MountTable?
    /// By mount point.
    private var entries: [String: Entry] = [:]

    package init(reading readTable: @escaping () -> MountTable? = { MountTable.current() }) {
        self.readTable = readTable
    }

    /// The kind of file system mounted exactly at `folder`; `nil`: no mount, or not an in-memory one.
    package mutating func kind(at folder: String) -> MemoryMount.Kind? {
        guard MemoryMount.isMounted(at: folder), let device = MountTable.device(of: folder) else { return nil }
        if entries[folder]?.device != device { readEntries() }
        return entries[folder]?.kind
    }

    /// Call when `folder` is unmounted: the kernel may give its device number to the next mount there.
    mutating func forgetMount(at folder: String) { entries[folder] = nil }

    private mutating func readEntries() {
        entries = [:]
        // Of several mounts at one point, the last is on top.
        for mount in readTable()?.mounts ?? [] {
            entries[mount.point] = Entry(device: mount.device, kind: Self.kind(of: mount))
        }
    }

    private static func kind(of mount: MountTable.Mount) -> MemoryMount.Kind? {
        switch mount.type {
        case "tmpfs": mount.superOptions.contains("noswap") ? .locked : .plain
        case "ramfs": .ram
        default: nil
        }
    }
}
