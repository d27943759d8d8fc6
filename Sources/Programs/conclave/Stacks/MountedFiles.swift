import Bytes
import Compose
import Linux
import Model
import Platform

/// The small files on this machine that a stack's services mount, by themselves or in a folder.
///
/// A mounted folder may be a whole database or `/`, so the search is bounded, and looks at the upper folders first.
struct MountedFiles {
    struct File {
        let path: String
        /// Where the service sees it.
        let target: String
        let service: ServiceSpec
        let text: [UInt8]
    }

    private(set) var all: [File] = []
    private let files = LinuxFiles()

    private static let mostBytes = 64 << 10
    /// For each mount.
    private static let mostEntries = 200

    /// - Parameter skipped: the paths of the project's own files.
    init(of services: [ServiceSpec], skipping skipped: Set<String>) {
        for service in services {
            for mount in service.task?.program?.mounts ?? [] where mount.type == .bind {
                // Reading a file of the kernel may wait, or have an effect.
                guard let source = realPath(of: mount.source), source != "/",
                    !["/proc/", "/sys/", "/dev/"].contains(where: (source + "/").hasPrefix)
                else { continue }
                searchMount(of: source, at: mount.target, in: service)
            }
        }
        let own = Set(skipped.compactMap(realPath))
        all.removeAll { own.contains($0.path) }
    }

    private mutating func searchMount(of source: String, at target: String, in service: ServiceSpec) {
        var tails = [""]
        var next = 0
        while next < tails.count {
            let tail = tails[next]
            next += 1
            let kind = (try? files.status(source + tail))?.kind
            if kind == .directory {
                let names = ((try? files.list(source + tail)) ?? []).filter { $0 != ".git" }
                tails += names.prefix(Self.mostEntries - tails.count).map { "\(tail)/\($0)" }
            } else if kind == .file, let text = try? files.read(source + tail, limit: Self.mostBytes) {
                all.append(File(path: source + tail, target: target + tail, service: service, text: Array(text)))
            }
        }
    }
}
