import HTTPServing
import Linux
import Model
import Platform
import TestSupport
import Testing

@Test func `a late answer delays no other request, and a body has a bound`() throws {
    let (loop, folder) = (Loop(), TemporaryFolder())
    var waiting: HTTPExchange?
    let socket = try Loop.openListeningSocket(.unix(path: folder["http"]), ListenOptions())
    try HTTPServer(loop, socket: socket.descriptor, bodyBytes: 4) { exchange in
        guard exchange.path != "/late" else { return waiting = exchange }
        let fields = "\(exchange.header("HOST") ?? "") \(exchange.argument("a") ?? "") "
        exchange.respond(200, headers: [], body: Array(fields.utf8) + exchange.body)
    }
    func post(_ body: String, to paths: String...) throws -> ChildProgram {
        let curl = ["curl", "-s", "--unix-socket", folder["http"], "-w", " %{http_code};", "-d", body]
        return try ChildProgram(loop, curl + paths.map { "http://here" + $0 })
    }
    func output(of program: ChildProgram) -> String {
        loop.run(until: { program.isDone }, limit: scaled(.seconds(20))) ? program.output : "no answer"
    }
    let late = try post("x", to: "/late", "/?a=next")
    _ = loop.run(until: { waiting != nil }, limit: scaled(.seconds(20)))
    #expect(output(of: try post("1234", to: "/?a=b%20c")) == "here b c 1234 200;")
    #expect(output(of: try post("12345", to: "/")).hasSuffix(" 413;"))
    waiting?.respond(500, headers: [], body: Array("late".utf8))
    #expect(output(of: late) == "late 500;here next x 200;")
}
