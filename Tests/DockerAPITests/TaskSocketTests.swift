import DockerAPI
import Model
import Testing
import Wire

@Suite struct TaskSocketTests {
    @Test func `requests are divided alike wherever their bytes are cut`() {
        let own = "GET /v1.24/services?x=1 HTTP/1.1\r\nHost: d\r\n\r\n"
        let rest = "\r\nGET /info HTTP/1.1\r\n\r\n"
        let bytes = Array((own + own + "POST /build HTTP/1.1\r\n" + rest).utf8)
        for cut in bytes.indices {
            var splitter = RequestSplitter()
            let pieces = splitter.splitBytes(Array(bytes[..<cut])) + splitter.splitBytes(Array(bytes[cut...]))
            let texts = [RequestSplitter.Side.gateway, .engine].map { side in
                String(decoding: pieces.filter { $0.side == side }.flatMap(\.bytes), as: UTF8.self)
            }
            #expect(texts == [own + own, "POST /build HTTP/1.1\r\nConnection: close\r\n" + rest])
        }
    }

    @Test func `a failed reading keeps the last view, and makes none up`() throws {
        var view = ClusterView()
        view.readingFailed(.routes, at: .zero)
        #expect(!view.has(.routes))
        let service = Service { $0.spec = ServiceSpec { $0.name = "web" } }
        let reply = Reply {
            $0.result = .services(ServiceList { $0.services = [ShownService { $0.service = service }] })
        }
        view.replacePart(.routes, with: [reply], at: .zero)
        let later = Moment.zero + ClusterView.freshness
        #expect(!view.isFresh(.routes, at: later))
        view.readingFailed(.routes, at: later)
        #expect(view.isFresh(.routes, at: later))
        #expect(try view.reply(to: .listServices(ListObjects { $0.references = ["web"] })) == reply)
    }
}
