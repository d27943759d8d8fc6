import Foundation

/// A test's own folder, removed with all its content when the last reference is released.
package final class TemporaryFolder: Sendable {
    package let path: String
    package var url: URL { URL(filePath: path, directoryHint: .isDirectory) }

    /// - Parameters:
    ///   - use: what the folder is for; part of its name.
    ///   - parent: the folder to create it in. A task can't see `/tmp`, but can see `/var/tmp`.
    package init(_ use: String = "test", below parent: String = "/tmp") {
        var template = Array("\(parent)/conclave-\(use)-XXXXXX".utf8CString)
        guard let made = unsafe mkdtemp(&template) else { preconditionFailure("no folder can be made in \(parent)") }
        path = unsafe String(cString: made)
    }

    deinit { try? FileManager.default.removeItem(atPath: path) }

    /// The path of `name` in the folder.
    package subscript(_ name: String) -> String { "\(path)/\(name)" }
}
