import Bytes
import DockerJSON
import HTTP
import Meanings
import Model

extension FuzzTarget {
    /// A registry's response to `stack deploy`.
    static let registries = FuzzTarget(
        name: "registries", variants: 5,
        seeds: {
            [
                "HTTP/2 401\r\nWWW-Authenticate: Bearer realm=\"https://a.test/t\",scope=\"a:pull,push\"\r\n\r\n",
                "HTTP/1.1 307 Moved\r\nLocation: /b\r\n\r\nHTTP/1.1 200 OK\r\n\r\n{\"token\":\"t\"}",
            ].map { Bytes(utf8: $0) }
        },
        run: { (input) throws(Broken) in
            let response = WebResponse(parsing: unsafe [UInt8](input))
            for value in Array(response.headers.values) + Array((response.bearerChallenge ?? [:]).values) {
                try Broken.unless(!value.utf8.contains(10), "a header spans lines")
            }
        })

    /// A registry login as a node gets it.
    static let loginPairs = FuzzTarget(
        name: "login-pairs", variants: 5,
        seeds: { ["eyJhIjoxfQ==,12,eyJhIjoyfQ==", "eyJhIjoxfQ=="].map { Bytes(utf8: $0) } },
        run: { (input) throws(Broken) in
            guard unsafe !input.isEmpty, let pair = LoginPair(SecretBox(unsafe SecretBytes(copying: input))) else {
                return
            }
            let again = LoginPair(pair.value)
            let isSame =
                again?.stored == pair.stored && again?.untried == pair.untried && again?.version == pair.version
            try Broken.unless(isSame, "a pair changes when it is written and read")
        })
}
