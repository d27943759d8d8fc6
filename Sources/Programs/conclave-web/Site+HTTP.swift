import HTTPServing

extension Site {
    private static let headers = [
        ("Cache-Control", "no-store"), ("X-Content-Type-Options", "nosniff"), ("Referrer-Policy", "no-referrer"),
        (
            "Content-Security-Policy",
            "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; frame-ancestors 'none'"
        ),
    ]

    func serve(_ exchange: HTTPExchange) {
        var request = Request(method: exchange.method, path: exchange.path)
        request.host = exchange.header("Host") ?? ""
        request.authorization = exchange.header("Authorization") ?? ""
        request.isProxied = ["Forwarded", "X-Forwarded-For"].contains { exchange.header($0) != nil }
        request.query = PageQuery { exchange.argument($0) }
        request.action = Action { exchange.argument($0) }
        let answer = answer(request)
        let challenge = answer.status == 401 ? [("WWW-Authenticate", "Bearer")] : []
        let type = ("Content-Type", answer.type + "; charset=utf-8")
        exchange.respond(answer.status, headers: Self.headers + challenge + [type], body: answer.body)
    }
}
