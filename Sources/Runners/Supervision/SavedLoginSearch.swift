import Bytes
import Glibc
import Masking
import Meanings
import Model
import Platform

/// Finds the files in a task's writable mounts that have the password of a rotating login. It returns only their paths.
///
/// A volume may have millions of files, but a program's settings are small and near the top. So the search goes level by
/// level, leaves the rest of a crowded folder for later, and stops when its time is up. It has a thread of its own, which takes
/// the task's rights and ends with the search.
package struct SavedLoginSearch: Sendable {
    /// A user as the host sees it.
    package struct Reader: Equatable, Sendable {
        package let uid: UInt32
        let gid: UInt32
        let groups: [UInt32]

        package init(uid: UInt32, gid: UInt32, groups: [UInt32]) {
            self.uid = uid
            self.gid = gid
            self.groups = groups
        }

        /// - Parameter status: the text of `/proc/PID/status`.
        package init?(status: String) {
            func numbers(_ key: String) -> [UInt32] {
                let line = status.split(separator: "\n").first { $0.hasPrefix(key) } ?? ""
                return line.split(whereSeparator: \.isWhitespace).compactMap { UInt32($0) }
            }
            guard let uid = numbers("Uid:").last, let gid = numbers("Gid:").last else { return nil }
            self.init(uid: uid, gid: gid, groups: numbers("Groups:"))
        }
    }

    package struct Mount: Sendable {
        let source: String
        let target: String
        /// Whether the source may be a mere mount point by now: an engine unmounts a network volume when its container ends.
        let mayBeUnmounted: Bool

        package init(source: String, target: String, mayBeUnmounted: Bool = false) {
            self.source = source
            self.target = target
            self.mayBeUnmounted = mayBeUnmounted
        }
    }

    /// A folder to list; or, with `files`, some of its files that are left to read.
    private struct Visit {
        let mount: MountReader
        let names: [String]
        var files: [String]?
    }

    package static let largestFileBytes = 256 * 1024
    /// Of each folder, so many files and so many folders come before the next level.
    private static let firstEntries = 200
    /// The most entries that are kept for later, which bounds the memory of a search.
    private static let mostEntries = 200_000
    /// Reading some files of these folders has effects on the host.
    private static let kernelFolders = ["/proc", "/sys", "/dev"]

    private let look: LoginLook
    private let mounts: [Mount]
    private let reader: Reader?

    /// - Parameter reader: `nil`: the daemon's own user.
    package init(_ look: LoginLook, in mounts: [Mount], as reader: Reader?) {
        self.look = look
        self.mounts = mounts.filter { mount in
            mount.source.hasPrefix("/dev/shm/")
                || !Self.kernelFolders.contains { "\(mount.source)/".hasPrefix("\($0)/") }
        }
        self.reader = reader
    }

    package func run(on host: any Host, done: @escaping (LoginFindings?) -> Void) {
        let files = host.files
        let thread = host.work.makeSerial("login search", bound: 1)
        thread.submit({ search(files) }, done: done)
        thread.finishThread {}
    }

    private func search(_ files: any Files) -> LoginFindings? {
        // Only root may pass the folders above a volume.
        let opened = mounts.compactMap { MountReader(source: $0.source, target: $0.target) }
        guard opened.count == mounts.count,
            !zip(mounts, opened).contains(where: { $0.mayBeUnmounted && $1.isEmptyFolder })
        else { return nil }
        if let reader, geteuid() == 0 {
            guard files.takeRights(uid: reader.uid, gid: reader.gid, groups: reader.groups) else {
                return nil
            }
        }
        let sought = SoughtLogins(look.logins)
        var findings = LoginFindings()
        // The files' contents are only ever in this memory, which is locked, and wiped afterwards.
        _ = unsafe SecretBytes(count: Self.largestFileBytes) { buffer in
            unsafe reread(opened, sought, buffer, &findings)
            if look.budget > .zero { unsafe walk(opened, sought, buffer, &findings) }
        }
        return findings
    }

    private func reread(
        _ mounts: [MountReader], _ sought: SoughtLogins, _ buffer: UnsafeMutableRawBufferPointer,
        _ findings: inout LoginFindings
    ) {
        for path in look.paths {
            // A file that the task no longer has among its mounts can't give it a login.
            guard
                let mount = mounts.filter({ $0.names(of: path) != nil }).max(by: { $0.target.count < $1.target.count })
            else {
                findings.reread.append(path)
                continue
            }
            switch unsafe mount.read(mount.names(of: path) ?? [], for: sought, buffer) {
            case .unreadable: continue
            case .missing: break
            case .logins(let logins): findings.found += logins.map { FoundLogin($0, in: path) }
            }
            findings.reread.append(path)
        }
    }

    private func walk(
        _ mounts: [MountReader], _ sought: SoughtLogins, _ buffer: UnsafeMutableRawBufferPointer,
        _ findings: inout LoginFindings
    ) {
        let end = ContinuousClock.now + look.budget
        var new: [FoundLogin] = []
        // Files with the current password must not crowd out the one with an old password.
        let filesPerLogin = max(2, LoginFindings.mostFiles / max(1, look.logins.count))
        func note(_ reading: MountReader.Reading, at path: @autoclosure () -> String) {
            guard case .logins(let logins) = reading, !logins.isEmpty, case let path = path(),
                path.utf8.count <= LoginFindings.pathBytes, !look.paths.contains(path)
            else { return }
            let isNeeded = logins.contains { login in
                new.count { $0.secretID == login.secretID && $0.version == login.version } < filesPerLogin
            }
            if isNeeded { new += logins.map { FoundLogin($0, in: path) } }
        }
        for mount in mounts where !mount.isFolder { note(unsafe mount.read([], for: sought, buffer), at: mount.target) }
        var first = mounts.filter(\.isFolder).map { Visit(mount: $0, names: []) }[...]
        var later: ArraySlice<Visit> = []
        var entriesLeft = Self.mostEntries
        while ContinuousClock.now < end, let visit = first.popFirst() ?? later.popFirst() {
            visit.mount.inFolder(visit.names) { folder in
                var files = visit.files ?? []
                if visit.files == nil {
                    // A crowded folder leaves room for the others.
                    let entries = MountReader.entries(
                        of: folder, limit: max(entriesLeft / 4 * 3, 2 * Self.firstEntries))
                    entriesLeft -= entries.files.count + entries.folders.count
                    let inner = entries.folders.map { Visit(mount: visit.mount, names: visit.names + [$0]) }
                    first += inner.prefix(Self.firstEntries)
                    files = Array(entries.files.prefix(Self.firstEntries))
                    if entriesLeft > 0 { later += inner.dropFirst(Self.firstEntries) }
                    if entriesLeft > 0, entries.files.count > files.count {
                        later.append(
                            Visit(
                                mount: visit.mount, names: visit.names,
                                files: Array(entries.files.dropFirst(files.count))))
                    }
                }
                for name in files where ContinuousClock.now < end {
                    let reading = unsafe MountReader.read(name, in: folder, skipsLarge: true, sought, buffer)
                    note(reading, at: visit.mount.path(of: visit.names + [name]))
                }
            }
        }
        findings.found += new
    }
}
