import CLinux
import Glibc
import Meanings
import Model
import Platform

/// An `OpenWatch` by fanotify, with a mark on each file until its open is known.
package final class FanotifyWatch: OpenWatch {
    private struct Inode: Hashable {
        var device: UInt
        var number: UInt

        init(_ facts: stat) {
            device = UInt(facts.st_dev)
            number = UInt(facts.st_ino)
        }
    }

    package weak var events: (any OpenEvents)?
    private let poll: Poll
    private var files: [Inode: (task: TaskID, versions: [SourceVersion])] = [:]
    /// The files of each tree's last two generations.
    private var generations: [TaskID: [FileTree: [[Inode]]]] = [:]
    /// The process of each task that has last opened a file as the task's own. It is likely to open the next version too,
    /// and looking it up again would cost more than writing the file.
    private var readers: [TaskID: Int32] = [:]
    private var isTaking = false

    /// How many batches one turn takes; a program that opens a file without end must not hold the loop.
    private static let batches = 8
    private static let ancestors = 64

    /// `nil`: the kernel has no fanotify, or does not let this process use it.
    package init?(_ loop: Loop) {
        guard let group = OwnedDescriptor(opened: cl_opens_create()), let poll = try? Poll(loop, group) else {
            return nil
        }
        self.poll = poll
        poll.ready = { [weak self] _, _ in self?.takeOpens() }
        poll.setInterest(read: true, write: false)
    }

    package func watchFiles(_ watched: [(path: String, versions: [SourceVersion])], of task: TaskID, in tree: FileTree)
    {
        var added: [Inode] = []
        for (path, versions) in watched {
            var facts = stat()
            guard unsafe lstat(path, &facts) == 0, unsafe cl_opens_watch(poll.descriptor, path) == 0 else {
                events?.opensMissed(in: task)
                continue
            }
            files[Inode(facts)] = (task, versions)
            added.append(Inode(facts))
        }
        let known = generations[task]?[tree] ?? []
        guard !added.isEmpty || !known.isEmpty else { return }
        for inode in known.dropLast().joined() where !added.contains(inode) { files[inode] = nil }
        generations[task, default: [:]][tree] = known.suffix(1) + [added]
    }

    package func forgetFiles(of task: TaskID) {
        readers[task] = nil
        guard let trees = generations.removeValue(forKey: task) else { return }
        for inode in trees.values.joined().joined() { files[inode] = nil }
        // An event that waits keeps its file system busy.
        takeOpens()
    }

    package func takeOpens() {
        guard !isTaking else { return }
        isTaking = true
        defer { isTaking = false }
        var batch = [cl_open](repeating: cl_open(), count: Int(CL_OPENS_BATCH))
        for _ in 0..<Self.batches {
            let count = unsafe cl_opens_take(poll.descriptor, &batch)
            guard count > 0 else {
                // Without a free descriptor, the kernel drops the event.
                if count != -EAGAIN, count != -EINTR { events?.opensMissed(in: nil) }
                return
            }
            // The processes first: they may end at any moment.
            let opens = batch.prefix(Int(count)).compactMap(examine)
            for (inode, opener) in opens {
                guard let (task, versions) = files[inode] else { continue }
                if events?.fileOpened(versions, in: task, by: opener) != false { files[inode] = nil }
            }
            if count < CL_OPENS_BATCH { return }
        }
    }

    /// Closes the file. Its mark goes at the first open that is of no interest: most files are opened only once.
    private func examine(_ open: cl_open) -> (Inode, Opener)? {
        guard open.file >= 0 else {
            events?.opensMissed(in: nil)
            return nil
        }
        defer { close(open.file) }
        var facts = stat()
        guard open.pid != getpid(), unsafe fstat(open.file, &facts) == 0 else { return nil }
        guard let task = files[Inode(facts)]?.task else {
            cl_opens_unwatch(poll.descriptor, open.file)
            return nil
        }
        let opener = readers[task] == open.pid ? .own : Self.findOpener(open.pid)
        if opener == .own { readers[task] = open.pid }
        return (Inode(facts), opener)
    }

    /// A task has a PID namespace of its own. Its own processes descend from process 1 there, whereas a program that an
    /// engine or the helper puts in has its parent outside.
    private static func findOpener(_ pid: Int32) -> Opener {
        // A process outside this daemon's PID namespace has no number here.
        guard pid > 0 else { return .visitor }
        var next = pid
        for _ in 0..<ancestors {
            let status = readSmall("/proc/\(next)/status")
            let own = numbers(after: "\nNSpid:", in: status)
            guard let parent = numbers(after: "\nPPid:", in: status).first, let innermost = own.last, innermost != 0
            else { return .gone }
            guard own.count > 1 else { return .visitor }
            guard innermost != 1 else { return .own }
            guard parent != 0 else { return .gone }
            next = parent
        }
        return .gone
    }

    /// Splitting the whole text into lines would cost more than the kernel takes to write it.
    private static func numbers(after name: String, in status: String) -> [Int32] {
        unsafe status.withCString { text in
            guard let line = unsafe strstr(text, name) else { return [] }
            var (rest, found): (UnsafeMutablePointer<CChar>?, [Int32]) = unsafe (line + name.utf8.count, [])
            while let tab = unsafe rest, unsafe tab.pointee == UInt8(ascii: "\t") {
                found.append(Int32(clamping: unsafe strtol(tab + 1, &rest, 10)))
            }
            return found
        }
    }
}
