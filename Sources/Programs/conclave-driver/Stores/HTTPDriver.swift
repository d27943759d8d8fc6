import Bytes
import DriverContract
import StoreAPIs
import Text

/// A value at a URL of any store that has an HTTP API.
struct HTTPDriver: Driver {
    static let values = [
        """
        The secret's value is a field of the JSON at a URL. Any other field can go into a further secret. The value is \
        fetched every five minutes, with a GET. Redirects are not followed.
        """
    ]
    static let settings: [Setting] =
        ownSettings + ValueChoice.settings(defaultPath: "*") + [StoreClient.plainHTTP] + StoreClient.settings

    private static let ownSettings: [Setting] = [
        Setting("address", "the server's URL"),
        Setting("path", "the rest of the value's URL, with any query"),
        Setting("token", "the token for the request, or for the login before it", .secret, defaultValue: ""),
        Setting("token-header", "the header that carries the token", defaultValue: "Authorization").explained(
            "In Authorization, the word Bearer comes before it."),
        Setting("login-path", "the path of a login request to send first, on the same server", defaultValue: ""),
        Setting("login-body", "the JSON object to POST there", defaultValue: "").explained(
            "A member whose value is only a star gets the token."),
        Setting("login-json-path", "the place in the login's answer of the token to use instead", defaultValue: ""),
    ]
    private static let store = StoreKind(name: "the store", explain: { _ in nil })

    private let run: DriverRun
    private let choice: ValueChoice
    private let client: StoreClient

    init(_ run: DriverRun) throws(Failure) {
        guard run["token-header"].utf8.allSatisfy(Percent.isUnreserved) else {
            throw Failure("token-header is not the name of a header", try: "a name such as X-Api-Key, without a colon")
        }
        self.run = run
        choice = try ValueChoice(run)
        client = try StoreClient(run, of: Self.store, at: run["address"], allowsPlainHTTP: run.isOn("plain-http"))
    }

    func obtain() throws(Failure) -> [UInt8] {
        let token = try logIn() ?? run["token"]
        let header = run["token-header"]
        let scheme = header.lowercased() == "authorization" ? "Bearer " : ""
        let answer = try request("path", headers: token.isEmpty ? [] : ["\(header): \(scheme)\(token)"])
        // The seed's login has just worked, so this says nothing about it.
        guard answer.status != 401 || run["login-path"].isEmpty else {
            throw Failure(
                "the store refused the token from its own login", why: "status 401",
                try: "check login-json-path and token-header")
        }
        return try choice.deliver(answer.acceptedBytes())
    }

    func check() throws(Failure) { _ = try obtain() }

    /// The token from the login request; `nil`: the store needs none.
    private func logIn() throws(Failure) -> String? {
        let missing = ["login-path", "login-body", "login-json-path"].filter { run[$0].isEmpty }
        guard missing.count < 3 else { return nil }
        guard missing.isEmpty, !run["token"].isEmpty else {
            throw Failure("a login needs login-path, login-body, login-json-path and the seed token")
        }
        guard var body = (try? JSON.read(run["login-body"]))?.object, body.values.contains(.string("*")) else {
            throw Failure(
                "login-body is not a JSON object with a place for the token", try: #"such as {"id":"app","secret":"*"}"#
            )
        }
        for name in body.keys where body[name]?.string == "*" { body[name] = JSON(run["token"]) }
        let path = try run.jsonPath("login-json-path")
        let answer = try request("login-path", body: .object(body))
        // A store may lock an account after some wrong logins.
        guard ![400, 401, 403].contains(answer.status) else {
            throw Failure(
                "the store refused the login", why: "status \(answer.status)",
                try: "check login-body and the seed token", exit: .refused
            ).ofOwnLogin
        }
        let token = try answer.accepted().textField("", at: path)
        guard token.isOneLine else { throw Failure("the token in the login's answer is not one line") }
        return token
    }

    /// Asks for the path in a setting. Messages omit its query, and all of it if it comes from a seed.
    private func request(_ setting: String, headers: [String] = [], body: JSON? = nil) throws(Failure)
        -> StoreAnswer
    {
        let path = String(run[setting].drop { $0 == "/" })
        let target = Percent.encoded(path) { $0 > 0x20 && $0 < 0x7f && $0 != UInt8(ascii: "#") }
        let subject = run.quotable(setting) == nil ? "its \(setting)" : "/" + String(path.prefix { $0 != "?" })
        return try client.request(target, for: subject, headers: headers, body: body?.text)
    }
}
