/// How the leader has `conclave-driver`, or an administrator's hook, send a notification.
///
/// The program finds the URL in `$CONCLAVE_SECRETS`, and gets a message as JSON on its standard input.
package enum NotifyContract {
    /// The formats of the receivers that need no hook.
    package enum Format: String, CaseIterable, Sendable { case slack, mattermost, discord, ntfy }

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
