import Foundation

/// A folder of published or frozen data that is not in this repository: beside it, or at the path in an environment
/// variable. `Tests/README.md` lists them.
package struct PublishedFolder: Sendable {
    package let url: URL
    /// Whether the folder's tests run: a folder named by the variable must exist; the default one may be absent.
    package let isExpected: Bool

    /// - Parameters:
    ///   - name: the path below the default location; `CONCLAVE_NOISE_VECTORS` overrides `noise-vectors`.
    ///   - file: a file whose presence shows that the folder exists.
    package init(_ name: String, file: String) {
        let variable = "CONCLAVE_" + name.uppercased().replacing(#/[-/]/#, with: "_")
        if let path = ProcessInfo.processInfo.environment[variable] {
            url = URL(filePath: path)
            isExpected = true
        } else {
            url = Repository.root.appending(path: "../shared/data/\(name)").standardized
            isExpected = FileManager.default.fileExists(atPath: url.appending(path: file).path)
        }
    }

    package func data(_ file: String) throws -> Data { try Data(contentsOf: url.appending(path: file)) }

    package func text(_ file: String) throws -> String {
        try String(contentsOf: url.appending(path: file), encoding: .utf8)
    }

    package func decode<T: Decodable>(_ type: T.Type, from file: String) throws -> T {
        try JSONDecoder().decode(type, from: data(file))
    }
}
