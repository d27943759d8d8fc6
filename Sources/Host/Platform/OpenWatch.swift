import Meanings
import Model

/// Reports when tasks' files are opened. No process ever waits for it. On the loop's thread.
package protocol OpenWatch: AnyObject {
    var events: (any OpenEvents)? { get set }

    /// Watches the files of one generation of a tree, each with the versions that an open of it gives to a program. The
    /// files of the generation before stay watched.
    func watchFiles(_ files: [(path: String, versions: [SourceVersion])], of task: TaskID, in tree: FileTree)
    /// Before the task's file system is unmounted.
    func forgetFiles(of task: TaskID)
    /// Reports the opens so far, inside the call.
    func takeOpens()
}

package protocol OpenEvents: AnyObject {
    /// - Returns: whether the file need not be watched any longer.
    func fileOpened(_ versions: [SourceVersion], in task: TaskID, by opener: Opener) -> Bool
    /// Opens may have gone unseen; `nil`: in any task.
    func opensMissed(in task: TaskID?)
}
