import Foundation

/// A folder of published or frozen data beside the tests that read it. `Tests/README.md` lists these folders.
package struct VectorFolder: Sendable {
    private let url: URL

    /// - Parameter path: the folder's path from the repository's root.
    package init(_ path: String) { url = Repository.root.appending(path: path) }

    package func data(_ file: String) throws -> Data { try Data(contentsOf: url.appending(path: file)) }

    package func text(_ file: String) throws -> String {
        try String(contentsOf: url.appending(path: file), encoding: .utf8)
    }

    package func decode<T: Decodable>(_ type: T.Type, from file: String) throws -> T {
        try JSONDecoder().decode(type, from: data(file))
    }
}
