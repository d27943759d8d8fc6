import HostAccess
import Meanings
import Model
import Platform

/// The processes that have a granted folder mounted, as the kernel tells: one of each mount namespace.
struct MountHolders: Sendable {
    private var byDevice: [String: [Int32]] = [:]

    static func search(
        beside runDirectory: String, except known: Set<Int32> = [], on host: any Host,
        done: @escaping (MountHolders) -> Void
    ) {
        host.work.diskJob({ MountHolders(searchingBeside: runDirectory, except: known) }, done: done)
    }

    /// Reads all of `/proc`, but not the mounts of the `known` processes. A container is represented by its process 1.
    init(searchingBeside runDirectory: String, except known: Set<Int32> = []) {
        let all = ((try? Folder("/proc").entries()) ?? []).compactMap { Int32($0.name) }.sorted()
        let spaces = Dictionary(grouping: all) { try? Folder("/proc/\($0)/ns").target(of: "mnt") }
        for (space, pids) in spaces where space != nil && known.isDisjoint(with: pids) {
            var table: MountTable?
            for pid in pids where table == nil { table = MountTable.current(of: pid) }
            for mount in table?.mountsOfSecrets(beside: runDirectory) ?? [] {
                byDevice[mount.device, default: []].append(pids.first(where: Self.leadsContainer) ?? pids[0])
            }
        }
    }

    func processes(with folder: String) -> [Int32] { MountTable.device(of: folder).flatMap { byDevice[$0] } ?? [] }

    /// Whether the process is the first of a PID namespace right below the host's, and no longer the runtime.
    static func leadsContainer(_ pid: Int32) -> Bool {
        let status = SmallFile.text("/proc/\(pid)/status") ?? ""
        return status.contains("\nNSpid:\t\(pid)\t1\n") && !status.hasPrefix("Name:\trunc:[")
    }
}

extension MountTable {
    /// The mounts of folders of secrets, without the daemon's own, which every copy of the host's mounts has.
    func mountsOfSecrets(beside runDirectory: String) -> [Mount] {
        // The way to the run directory may have links.
        let parent = GrantedFolder.parent(in: runDirectory).split(separator: "/").suffix(2)
        return mounts.filter { mount in
            Self.relativePath(of: mount.root, below: "/\(FileTree.secrets.rawValue)") != nil
                && mount.point.split(separator: "/").dropLast().suffix(2) != parent
        }
    }
}
