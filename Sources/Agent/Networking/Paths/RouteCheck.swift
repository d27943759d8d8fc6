import Meanings
import Model
import Text

/// Asks the kernel which link it chooses for some addresses of real tasks. A probe has an address of the nodes' range, and
/// would not notice a route that takes only a network's.
struct RouteCheck: Sendable {
    /// A route of somebody else that takes our packets.
    struct Detour: Hashable, Sendable {
        /// The ranges that are taken; `nil` stands for the packets that are steered to a node.
        var ranges: [Subnet?] = []
        /// Empty: the host has no route.
        var link: String
        /// Empty: the main table.
        var table: String
        var address: IPv4Address
    }

    private struct Question: Sendable {
        var peer: UInt32
        var address: IPv4Address
        var mark: UInt32 = 0
    }

    private let ranges: [Subnet]
    private var questions: [Question] = []
    private var detours: [UInt32: Detour] = [:]

    /// The host's own tasks are asked for in so many networks.
    private static let mostSubnets = 32

    init(_ plan: NetworkPlan, peers: [NetworkPlan.Peer], triesPorts: Bool) {
        ranges = plan.subnets + [plan.pool.subnet]
        var subnets: Set<Subnet> = []
        let own = plan.tasks.flatMap(\.members).filter { subnets.insert($0.subnet).inserted }
        questions = own.prefix(Self.mostSubnets).map { Question(peer: 0, address: $0.address) }
        let backends = Dictionary(plan.ports.flatMap(\.backends).map { ($0.node, $0.address) }) { first, _ in first }
        for peer in peers {
            let addresses = [plan.pool.address(ofNode: peer.number)] + peer.addresses.prefix(1)
            questions += addresses.map { Question(peer: peer.number, address: $0) }
            guard triesPorts, let address = backends[peer.number] else { continue }
            questions.append(Question(peer: peer.number, address: address, mark: Mark.steering(toNode: peer.number)))
        }
    }

    /// It fails if an address has no route, which is an answer too.
    var query: HostCommand? {
        let lines = questions.map { "route get \($0.address) mark \($0.mark)" }
        return lines.isEmpty
            ? nil : HostCommand(["ip", "-json", "-force", "-batch", "-"], input: ["rule show"] + lines)
    }

    /// Reads the output of `query`. Without the list of rules, `ip` has not run, and nothing is concluded.
    mutating func readRoutes(_ output: String) {
        let lists = output.split(separator: "\n").compactMap { (try? JSON.read(String($0)))?.array }
        guard !lists.isEmpty else { return }
        let routes = lists.dropFirst().compactMap(\.first)
        var found: [UInt32] = []
        var detour: Detour?
        for question in questions {
            let route = routes.first {
                $0["dst"]?.string == "\(question.address)" && $0["mark"]?.integer ?? 0 == Int64(question.mark)
            }
            let link = route?["dev"]?.string ?? ""
            guard !ObservedHost.isOurs(link: link) else { continue }
            var whole = detour ?? Detour(link: link, table: route?["table"]?.string ?? "", address: question.address)
            let range = question.mark == 0 ? ranges.first { $0.contains(question.address) } : nil
            if !whole.ranges.contains(range) { whole.ranges.append(range) }
            detour = whole
            found.append(question.peer)
        }
        for peer in found { detours[peer] = detour }
    }

    /// - Parameter peer: 0: this node's own tasks.
    func detour(to peer: UInt32) -> Detour? { detours[peer] }
}
