import Client
import CommandLine
import Linux
import Meanings
import Model
import Platform
import Text
import Wire

/// Asks this host's daemon for the folder that a grant's units share, until it has its files.
struct FolderWait {
    let grant: String
    let session: Session

    static let runDirectoryFlag = Flag.text(
        "run-dir", nil, "path", "The daemon's run directory, in which to look for the folder while the daemon is down",
        defaultValue: "/run/conclave")

    private static let attempt = Duration.seconds(3)

    /// Returns the folder's path. Each new reason to wait is printed, and shown by `systemctl status`.
    ///
    /// - Throws: at once for a failure that waiting can't fix, such as an unknown grant; after `limit`, the last
    ///   reason.
    func awaitFolder(limit: Duration) throws(Failure) -> String {
        let host = try Self.checkLocal(session)
        try GrantPosition(grant: grant).checkNames()
        let client = ClusterClient(undialled: host, timeout: Self.attempt * 2)
        let deadline = ContinuousClock.now + limit
        var lastReason = ""
        while true {
            do throws(Failure) { return try claimFolder(client, waiting: min(Self.attempt, limit)) } catch {
                let isPassing = error.leavesOutcomeUnknown || error.code == .locked
                if isPassing, let folder = keptFolder { return folder }
                let reason = [error.message, error.why].filter { !$0.isEmpty }.joined(separator: ": ").printable
                ServiceManager.notify("STATUS=\(reason)")
                guard isPassing, .now < deadline else { throw error }
                if reason != lastReason { session.printNote("waiting for grant \(grant): \(reason)") }
                lastReason = reason
                _ = client.loop.run(until: { false }, limit: .milliseconds(500))
            }
        }
    }

    /// Returns the daemon's socket.
    @discardableResult
    static func checkLocal(_ session: Session) throws(Failure) -> String {
        let host = session.parsed.text("host") ?? ""
        guard case .unix? = SocketAddress(host), !host.contains(",") else {
            throw Failure(
                .invalid, "this command works only with the daemon of this host", try: "run it on the unit's host")
        }
        return host
    }

    private func claimFolder(_ client: ClusterClient, waiting: Duration) throws(Failure) -> String {
        let claim = ClaimFolder {
            $0.grant = grant
            $0.waitMilliseconds = waiting.milliseconds
        }
        try client.reconnectIfLost()
        guard case .folder(let folder)? = try client.sendRequest(.claimFolder(claim)).result else { throw .unexpected }
        return folder.path
    }

    /// A folder outlives its daemon, so a unit that crashes meanwhile can start again.
    private var keptFolder: String? {
        let path = GrantedFolder.path(of: grant, in: session.parsed.text("run-dir") ?? "")
        return (try? Self.files(in: path))?.isEmpty == false ? path : nil
    }

    /// The names of the present generation.
    static func files(in folder: String) throws(SystemError) -> [String] {
        try LinuxFiles().list("\(folder)/..data/.").filter { !$0.hasPrefix("..") }
    }
}
