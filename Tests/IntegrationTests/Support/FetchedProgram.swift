import Foundation
import TestSupport

/// The paths of programs that Debian lacks; `nil`: the program can't be fetched.
enum FetchedProgram {
    static let compose = fetchProgram("docker-compose", package: "docker-compose")
    static let ntfy = fetchProgram("ntfy", package: "ntfy")
    static let seaweedFS = fetchProgram("weed", package: "seaweedfs")
    static let sops = fetchProgram("sops", package: "go-sops")
    static let traefik = fetchProgram("traefik", package: "traefik")
    static let vault = fetchProgram("vault", package: "vault")

    /// The folder that has these packages of conda-forge. Another list of packages needs another name.
    static func fetchPackages(named name: String, _ packages: [String]) -> String? {
        let script = Repository.root.appending(path: "Tools/Support/fetch-packages").path
        guard let finished = try? run(script, [name] + packages), finished.code == 0 else { return nil }
        return finished.lines.last
    }

    private static func fetchProgram(_ name: String, package: String) -> String? {
        fetchPackages(named: package, [package]).map { "\($0)/bin/\(name)" }
    }
}
