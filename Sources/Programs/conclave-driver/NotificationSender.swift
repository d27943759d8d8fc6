import DriverContract
import Glibc
import HTTP
import Text

/// Sends a message or a heartbeat. The URL is a secret, so no error quotes it, or what libcurl or the server said.
struct NotificationSender {
    /// A longer answer is not read, but its status still counts.
    private static let mostAnswerBytes = 65536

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

    /// A check of Healthchecks that takes only POST answers a GET with 200, and ignores it. Uptime Kuma 1 refuses a POST.
    /// So a heartbeat is a POST, and a GET if that is refused.
    func sendHeartbeat() throws(Failure) {
        var answer = try send(.post(""))
        if answer.status / 100 != 2 { answer = try send(.get) }
        try check(answer.status, isOfMessage: false)
        switch MonitorRefusal(answer: answer.body) {
        case nil: break
        case .unknownCheck:
            throw Failure(
                "the monitor answers that it has no such check", try: "copy the check's URL again, and run \(setter)")
        case .rateLimited:
            throw Failure("the monitor has ignored the heartbeat, since it gets too many", try: "again later")
        case .other:
            throw Failure(
                "the monitor answers that it has not taken the heartbeat", try: "check that the check is active")
        }
    }

    /// Sends the message on standard input, and returns the format's name.
    func sendMessage() throws(Failure) -> String {
        guard let message = try? JSON.read(try Files.readBytes(from: STDIN_FILENO)), let text = message["Text"]?.string
        else {
            throw Failure("the message is not the JSON of a notification")
        }
        let chosen = NotifyContract.Format(rawValue: DriverRun.variable(NotifyContract.formatVariable))
        let format = chosen ?? .recognise(url.utf8) ?? .fallback
        var headers = ["Content-Type: \(format == .ntfy ? "text/plain; charset=utf-8" : "application/json")"]
        if format == .ntfy, message["Critical"]?.bool == true, !url.contains("priority=") {
            headers.append("Priority: high")
        }
        let answer = try send(.post(Self.body(of: message, text, as: format)), headers: headers)
        try check(answer.status, isOfMessage: true)
        return format.rawValue
    }

    /// A chat gets the text as a block of code, in which it reads no markup, and from which commands can be copied.
    private static func body(of message: JSON, _ text: String, as format: NotifyContract.Format) -> String {
        let block = "```\n\(text)\n```"
        let escaped = block.replacing("&", with: "&amp;").replacing("<", with: "&lt;").replacing(">", with: "&gt;")
        let json: JSON? =
            switch format {
            case .slack: ["text": JSON(escaped), "parse": "none", "unfurl_links": .bool(false)]
            case .mattermost: ["text": JSON(block)]
            case .discord: ["content": JSON(block), "allowed_mentions": ["parse": .array([])]]
            case .ntfy: nil
            case .json: message
            }
        return json?.text ?? text
    }

    /// No redirect is followed: a message would go where no administrator has sent it.
    private func send(_ method: WebRequest.Method, headers: [String] = []) throws(Failure) -> (
        status: Int, body: [UInt8]
    ) {
        var request = WebRequest(url, method: method, headers: headers)
        request.mostBytes = Self.mostAnswerBytes
        switch try WebClient.send(request) {
        case .success(let response): return (response.status, response.body)
        case .failure(.tooLarge(let status)): return (status, [])
        case .failure(.failed(let cause)): throw failure(of: cause)
        }
    }

    private func check(_ status: Int, isOfMessage: Bool) throws(Failure) {
        guard status / 100 != 2 else { return }
        let advice =
            switch status {
            case 300..<400: "set the URL that it redirects to"
            case 400 where isOfMessage, 415, 422:
                "name the receiver's format with conclave notify set --format, or use a hook"
            case 400, 401, 403, 404, 410:
                "check that the URL is complete, with any login that it needs, and has not been revoked"
            default: "again later"
            }
        throw Failure("the receiver answers with HTTP status \(status)", try: advice)
    }

    private func failure(of cause: WebClient.Cause) -> Failure {
        let reach = "check the URL, and that every manager can reach it"
        return switch cause.kind {
        case .malformedURL: Failure("the URL is malformed", try: setter)
        case .unknownProxy:
            Failure("the proxy's host name can't be resolved", try: "check conclaved's variable https_proxy")
        case .unknownHost: Failure("the receiver's host name can't be resolved", try: reach)
        case .noConnection: Failure("the receiver refuses the connection, or no route leads to it", try: reach)
        case .timeout: Failure("the receiver does not answer in time", try: reach)
        case .distrust:
            Failure(
                "the receiver's certificate is not trusted",
                try: "check the clock, and add its authority with update-ca-certificates")
        case .other: Failure("the request to the receiver has failed", why: cause.summary, try: reach)
        }
    }
}
