import CUV
import Glibc

/// The empty file that a stopping daemon leaves beside its control socket, so that clients wait for its restart.
package enum StopMark {
    package static let suffix = ".stopped"

    /// The whole seconds since the daemon of this socket began to stop; `nil`: it never did.
    package static func age(of socket: String) -> Duration? {
        var status = stat()
        guard unsafe stat(socket + suffix, &status) == 0 else { return nil }
        return .seconds(abs(time(nil) - status.st_mtim.tv_sec))
    }
}
