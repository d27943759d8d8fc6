/// How the leader has `conclave-driver`, or an administrator's hook, send a notification.
///
/// The program finds the URL in `$CONCLAVE_SECRETS`, and gets a message as JSON on its standard input.
package enum NotifyContract {
    /// The formats of the receivers that need no hook. `json` is the message as a hook gets it.
    package enum Format: String, CaseIterable, Sendable { case slack, mattermost, discord, ntfy, json }

    package static let name = "send-notification"
    /// The programs. A hook has only the first.
    package static let message = "notify"
    package static let heartbeat = "heartbeat"
    package static let urlFile = "url"
    /// The variable with a `Format`; without it, the URL's path decides. The driver prints the format that it used.
    package static let formatVariable = "CONCLAVE_FORMAT"

    /// The secrets with the two URLs.
    package static let messageSecret = "conclave-notify-url"
    package static let heartbeatSecret = "conclave-notify-heartbeat"
    package static let secrets = [messageSecret, heartbeatSecret]
    /// The labels of `messageSecret` that choose a format or a hook.
    package static let formatLabel = "conclave.notify.format"
    package static let hookLabel = "conclave.notify.hook"

    /// The daemon's variables that lead notifications, and requests to registries and OIDC issuers, through an HTTP proxy.
    package static let proxyVariables = ["https_proxy", "HTTPS_PROXY", "http_proxy", "no_proxy", "NO_PROXY"]
}

extension NotifyContract.Format {
    /// The format for a URL that shows none, if nobody has chosen one. An ntfy topic on a private server shows none.
    package static let fallback = Self.ntfy

    /// The format that a URL shows; `nil`: none. Each chat's hooks have a path of their own, wherever it is hosted.
    ///
    /// - Parameter url: it is a secret, so no part of it is copied.
    package static func recognise(_ url: some BidirectionalCollection<UInt8>) -> Self? {
        let parts = url.prefix { $0 != UInt8(ascii: "?") }.split { $0 == UInt8(ascii: "/") || $0 <= 0x20 }
        guard let scheme = parts.firstIndex(where: { $0.last == UInt8(ascii: ":") }), scheme + 1 < parts.count else {
            return nil
        }
        let path = parts[(scheme + 2)...]
        if path.count > 2, path.contains(where: { $0.elementsEqual("webhooks".utf8) }) {
            return path.last?.elementsEqual("slack".utf8) == true ? .slack : .discord
        }
        if path.count > 2, path.first?.elementsEqual("services".utf8) == true { return .slack }
        if path.dropLast().last?.elementsEqual("hooks".utf8) == true { return .mattermost }
        let host = parts[scheme + 1].split(separator: UInt8(ascii: "@")).last
        return host?.starts(with: "ntfy.".utf8) == true ? .ntfy : nil
    }
}
