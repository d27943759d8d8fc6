import Foundation

/// The repository under test, and its build products.
package enum Repository {
    package static let root = URL(filePath: #filePath).appending(path: "../../..").standardized

    /// The executable `name`: in `$CONCLAVE_BIN` if we ship it, else beside the test bundle or in the debug build.
    package static func program(_ name: String) -> URL {
        if name.hasPrefix("conclave"), let folder = setting("CONCLAVE_BIN", { URL(filePath: $0) }) {
            return folder.appending(path: name).absoluteURL
        }
        var folder = URL(filePath: CommandLine.arguments[0]).deletingLastPathComponent()
        while folder.path != "/" {
            let file = folder.appending(path: name)
            if FileManager.default.isExecutableFile(atPath: file.path) { return file }
            folder = folder.deletingLastPathComponent()
        }
        return root.appending(path: ".build/debug").appending(path: name)
    }
}
