import Meanings
import Model
import Wire

/// Counts how much room a node has left for the folders of grants.
///
/// Nodes ask for folders themselves, and each folder is a task in the store. Without a bound, one node could fill the
/// store. So the number of its folders, their files and the size of their specs are limited. Ended folders count until
/// the planner removes them.
package struct FolderRoom {
    private var folders = GrantLimits.positionsPerNode
    private var files = GrantLimits.filesPerNode
    private var bytes = GrantLimits.specBytesPerNode

    /// - Parameter tasks: all tasks of the node.
    package init(beside tasks: [StoredTask]) {
        for task in tasks where task.kind == .grant { countFolder(of: task.spec) }
    }

    package var isFull: Bool { min(folders, files, bytes) <= 0 }

    package mutating func countFolder(of spec: TaskSpec?) {
        folders -= 1
        files -= spec?.fileCount ?? 0
        bytes -= spec?.encodedSize ?? 0
    }
}
