import Foundation

/// A folder of published or frozen data that tests read. `Tests/README.md` lists these folders.
package struct VectorFolder: Sendable {
    private let url: URL

    /// - Parameter path: the folder's path from the repository's root.
    package init(_ path: String) { url = Repository.root.appending(path: path) }

    /// A folder of files that others have published. Such files are not in the repository, and may be absent.
    ///
    /// - Parameter path: the folder's path in `$CONCLAVE_TEST_DATA`, which is `../shared/data` by default. A relative
    ///   value starts at the repository's root.
    package init(external path: String) {
        let base = setting("CONCLAVE_TEST_DATA") { $0 } ?? "../shared/data"
        let folder = base.hasPrefix("/") ? URL(filePath: base) : Repository.root.appending(path: base)
        url = folder.appending(path: path).standardized
    }

    package var exists: Bool { FileManager.default.fileExists(atPath: url.path) }

    /// The reason for skipping a test when an external folder does not exist.
    package var skipReason: String { "\(url.path) is absent; CONCLAVE_TEST_DATA names the folder of published vectors" }

    package func data(_ file: String) throws -> Data { try Data(contentsOf: url.appending(path: file)) }

    package func text(_ file: String) throws -> String {
        try String(contentsOf: url.appending(path: file), encoding: .utf8)
    }

    package func decode<T: Decodable>(_ type: T.Type, from file: String) throws -> T {
        try JSONDecoder().decode(type, from: data(file))
    }
}
