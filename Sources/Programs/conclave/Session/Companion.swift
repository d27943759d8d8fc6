import Glibc
import HostAccess
import Linux
import Model
import Platform

/// The other programs of the package.
enum Companion {
    static func path(of name: String) throws(Failure) -> String {
        guard let path = HostPath.besideDaemon(name) else {
            throw Failure(
                .programNotFound, "\(name) is not installed beside conclave",
                try: "the Debian package or the tarball that is not static")
        }
        return path
    }

    /// - Returns: only if the program can't be run.
    static func become(_ words: [String]) -> Failure {
        let error = becomeProgram(words)
        return Failure(error.code == ENOENT ? .programNotFound : .notExecutable, "can't \(error)")
    }
}
