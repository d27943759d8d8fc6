/// The client program that a shipped driver runs, and Debian's package with it.
package struct ClientPackage: Sendable {
    /// The first that is installed is used.
    package let programs: [String]
    package let name: String

    package static let openssl = ClientPackage(programs: ["openssl"], name: "openssl")

    /// The paths at which the program may be, in order, for a value of `PATH`.
    package func paths(in searchPath: String) -> [String] {
        programs.flatMap { program in searchPath.split(separator: ":").map { "\($0)/\(program)" } }
    }
}
