import Glibc
import HTTP
import Linux
import Model
import Platform

/// Sends a request with the program curl, for the programs that link no TLS.
///
/// curl reads the request from its standard input, since other accounts can see a program's arguments.
package enum Curl {
    private static let words = [
        "curl", "--disable", "--silent", "--show-error", "--include", "--globoff", "--config", "-",
    ]

    /// Waits for the response, and kills curl after `limit`.
    ///
    /// - Parameter retries: how often to repeat the request after a passing fault. With any, a status from 400 is a failure.
    /// - Throws: `unavailable`, with curl's complaint.
    package static func send(_ request: WebRequest, retries: Int = 0, within limit: Duration) throws(Failure)
        -> WebResponse
    {
        let input = configuration(of: request) + (retries > 0 ? "fail\nretry = \(retries)\n" : "")
        return try result(of: ChildProgram.run(words, input: input, limit: limit), for: request).get()
    }

    /// The same for a program whose loop must go on.
    package static func send(
        _ request: WebRequest, within limit: Duration, on loop: Loop,
        done: @escaping (Result<WebResponse, Failure>) -> Void
    ) {
        let deadline = loop.now + limit
        func awaitEnd(of curl: ChildProgram) {
            if loop.now > deadline { curl.sendSignal(SIGKILL) }
            guard curl.isDone else { return _ = loop.after(.milliseconds(10)) { awaitEnd(of: curl) } }
            done(result(of: curl, for: request))
        }
        do throws(Failure) {
            awaitEnd(of: try ChildProgram.start(words, reading: configuration(of: request), on: loop))
        } catch {
            done(.failure(error))
        }
    }

    private static func result(of curl: ChildProgram, for request: WebRequest) -> Result<WebResponse, Failure> {
        if let complaint = curl.complaint {
            return .failure(Failure(.unavailable, String(complaint.prefix { !$0.isNewline })))
        }
        var response = WebResponse(parsing: curl.outputBytes)
        if request.asksAddress {
            response.address = String(decoding: response.body, as: UTF8.self)
            response.body = []
        }
        return .success(response)
    }
}
