import DriverContract
import Glibc
import Text

/// Sends a message or a heartbeat with curl. The URL is a secret, so no error quotes it, or what curl or the server said.
struct NotificationSender {
    private let url: String

    /// The command that replaces the URL.
    private let setter: String

    init(isForHeartbeat: Bool) throws(Failure) {
        setter = "conclave notify set \(isForHeartbeat ? "--heartbeat " : "")-"
        let folder = DriverRun.variable("CONCLAVE_SECRETS")
        guard !folder.isEmpty else { throw Failure("only a manager sends notifications", try: "conclave notify test") }
        let words = try DriverRun.readSeed("with the URL", at: "\(folder)/\(NotifyContract.urlFile)").split(
            whereSeparator: \.isWhitespace)
        guard words.count == 1, ["https://", "http://"].contains(where: words[0].lowercased().hasPrefix) else {
            throw Failure("the secret does not hold one URL with http or https", try: setter)
        }
        url = String(words[0])
    }

    func sendHeartbeat() throws(Failure) { try send([]) }

    /// Sends the message on standard input, and returns the format's name.
    func sendMessage() throws(Failure) -> String {
        guard let message = try? JSON.read(try Files.readBytes(from: STDIN_FILENO)), let text = message["Text"]?.string
        else {
            throw Failure("the message is not the JSON of a notification")
        }
        let format =
            NotifyContract.Format(rawValue: DriverRun.variable(NotifyContract.formatVariable)) ?? Self.format(of: url)
        var headers = ["Content-Type: \(format == .ntfy ? "text/plain; charset=utf-8" : "application/json")"]
        if format == .ntfy, message["Critical"]?.bool == true, !url.contains("priority=") {
            headers.append("Priority: high")
        }
        let path = DriverRun.temporaryPath("body")
        try Files.writeText(Self.body(text, as: format), at: path)
        try send(headers.map { ("header", $0) } + [("data-binary", "@\(path)")])
        return format.rawValue
    }

    /// Each chat's hooks have a path of their own, wherever it is hosted. An ntfy topic has none.
    static func format(of url: String) -> NotifyContract.Format {
        let path = url.prefix { $0 != "?" }.split(separator: "/").dropFirst(2)
        if path.count > 2, path.contains("webhooks") { return path.last == "slack" ? .slack : .discord }
        if path.count > 2, path.first == "services" { return .slack }
        return path.dropLast().last == "hooks" ? .mattermost : .ntfy
    }

    /// A chat gets the text as a block of code, in which it reads no markup, and from which commands can be copied.
    static func body(_ text: String, as format: NotifyContract.Format) -> String {
        let block = "```\n\(text)\n```"
        let escaped = block.replacing("&", with: "&amp;").replacing("<", with: "&lt;").replacing(">", with: "&gt;")
        let json: JSON? =
            switch format {
            case .slack: ["text": JSON(escaped), "parse": "none", "unfurl_links": .bool(false)]
            case .mattermost: ["text": JSON(block)]
            case .discord: ["content": JSON(block), "allowed_mentions": ["parse": .array([])]]
            case .ntfy: nil
            }
        return json?.text ?? text
    }

    /// No redirect is followed: a message would go where no administrator has sent it.
    private func send(_ request: [(name: String, value: String)]) throws(Failure) {
        let options =
            request + [
                ("url", url), ("proto", "=http,https"), ("output", "/dev/null"), ("write-out", "%{http_code}"),
                ("connect-timeout", "\(ClientProgram.connectSeconds)"),
                ("max-time", "\(2 * ClientProgram.connectSeconds)"),
            ]
        let result = try ClientProgram(.curl).runCurl(options)
        guard result.exitCode == 0, let status = Int(result.output) else { throw failure(ofCurl: result.exitCode) }
        guard status / 100 != 2 else { return }
        let advice =
            switch status {
            case 300..<400: "set the URL that it redirects to"
            case 400 where !request.isEmpty, 415, 422:
                "name the receiver's format with conclave notify set --format, or use a hook"
            case 400, 401, 403, 404, 410:
                "check that the URL is complete, with any login that it needs, and has not been revoked"
            default: "again later"
            }
        throw Failure("the receiver answers with HTTP status \(status)", try: advice)
    }

    private func failure(ofCurl code: Int32) -> Failure {
        let reach = "check the URL, and that every manager can reach it"
        return switch code {
        case 3: Failure("the URL is malformed", try: setter)
        case 5: Failure("the proxy's host name can't be resolved", try: "check conclaved's variable https_proxy")
        case 6: Failure("the receiver's host name can't be resolved", try: reach)
        case 7: Failure("the receiver refuses the connection, or no route leads to it", try: reach)
        case 28: Failure("the receiver does not answer in time", try: reach)
        case 60:
            Failure(
                "the receiver's certificate is not trusted",
                try: "check the clock, and add its authority with update-ca-certificates")
        default: Failure("curl has failed with exit code \(code)", why: "man curl explains the code", try: reach)
        }
    }
}
