import Glibc
import Model
import Platform
import Testing
import Wire

@testable import HostNetworking

struct PortTrialTests {
    @Test func `a port is taken while a program other than the predecessor listens on it`() throws {
        let host = TestHost(cgroups: NoCgroups())
        let listener = try host.sockets.listen(.tcp(host: "127.0.0.1", port: 0), ListenOptions()) { $0.abort() }
        defer { listener.close() }
        guard case .tcp(_, let number) = listener.address else { preconditionFailure("the listener has no port") }
        func isTaken(at address: String, isUDP: Bool = false, besides predecessor: Int32? = nil) -> Bool {
            let port = PortConfig { ($0.published, $0.address, $0.isUDP) = (UInt32(number), address, isUDP) }
            return PortTrial.firstTaken(of: [port], besides: predecessor) != nil
        }
        #expect(isTaken(at: "127.0.0.1") && isTaken(at: ""))
        #expect(!isTaken(at: "127.0.0.2") && !isTaken(at: "127.0.0.1", isUDP: true))
        #expect(!isTaken(at: "127.0.0.1", besides: getpid()) && !isTaken(at: "127.0.0.1", besides: getppid()))
        #expect(isTaken(at: "127.0.0.1", besides: .max))
    }
}
