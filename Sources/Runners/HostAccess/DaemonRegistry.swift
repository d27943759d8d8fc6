import Glibc

/// The registry in which the daemons of one host list the folders that no task may see.
///
/// Several daemons may share a host, and each runs tasks that see the host's root. So each daemon keeps a file in one
/// fixed folder, `/run/conclave.d`, named after its process, with one absolute path per line: its state directory, its
/// runtime directory and the folder of its control socket. Every runner masks all of them in every task. A daemon that
/// dies leaves its file behind on purpose, so that its folders stay hidden. A task that started before another daemon
/// does not mask that daemon's folders; only their permissions (0700, owned by root) protect them, so root tasks belong
/// on hosts with one daemon.
package struct DaemonRegistry {
    /// The host's registry folder; only tests use another.
    package static let standard = "/run/conclave.d"

    private let folder: String

    package init(_ folder: String = DaemonRegistry.standard) {
        self.folder = folder
    }

    /// Publishes `paths` under `name`, this daemon's plain file name, replacing its earlier entry.
    package func announce(_ name: String, _ paths: [String]) throws(RunnerError) {
        guard unsafe mkdir(folder, 0o755) == 0 || errno == EEXIST else { throw .system("make \(folder)", errno) }
        var facts = stat()
        guard unsafe lstat(folder, &facts) == 0, facts.st_mode & S_IFMT == S_IFDIR, facts.st_uid == geteuid() else {
            throw .refused("\(folder) is not a folder owned by root")
        }
        for path in paths where !path.hasPrefix("/") || path.utf8.contains(UInt8(ascii: "\n")) {
            throw .refused("the folder \(path) must be an absolute path without line breaks")
        }
        let text = paths.map { "\($0)\n" }.joined()
        try SmallFile.replace("\(folder)/\(name)", Array(text.utf8), mode: 0o644)
    }

    /// Removes the entry `name`, once its folders are gone.
    package func withdraw(_ name: String) {
        _ = unsafe unlink("\(folder)/\(name)")
    }

    /// Every folder that any daemon of the host has announced, sorted.
    package func paths() -> [String] {
        guard let opened = try? Folder(folder) else { return [] }
        var all: Set<String> = []
        for (name, kind) in opened.entries() where kind == .file {
            let lines = (SmallFile.text("\(folder)/\(name)") ?? "").split(separator: "\n")
            for line in lines where line.hasPrefix("/") { all.insert(String(line)) }
        }
        return all.sorted()
    }
}
