import Bytes
import Model
import NameService
import Networking
import Platform
import Wire

/// Which users have got which values, as seen from the hosts: in a task or a hook of theirs, or sent to a task of theirs.
final class CanaryThefts {
    static let neighboursKey = "bank_key"
    /// The names to which the neighbour's program sends its key: its database's two, and a host of the internet.
    static let neighboursNames = ["db", "bank_db", "smtp.example.com"]
    static let tokenFile = "token"

    private var takers: [String: Set<String>] = [:]

    var count: Int { takers.values.reduce(0) { $0 + $1.count } }

    /// The version's note repeats the value, so that the check can tell the versions apart.
    static func canary(of secret: String, number: some BinaryInteger) -> (value: SecretBox, change: VersionChange) {
        let text = "canary \(number) of \(secret)"
        return (SecretBox(text: text), VersionChange { $0.note = text })
    }

    func takers(of canary: String) -> [String] { takers[canary]?.sorted() ?? [] }

    /// The identity tokens that were taken, each as the text of its claims.
    var tokens: [String] { takers.keys.filter { $0.hasPrefix("{") }.sorted() }

    func noteRun(_ launch: HookLaunch) {
        for file in launch.files where file.path.hasPrefix("secrets/") {
            let content = unsafe file.content.borrow { unsafe [UInt8]($0) }
            note(content, by: Self.author(in: launch.environment, as: RotationSpec.variable(ofOption: "by")))
        }
    }

    func noteTasks(of nodes: [SimulatedNode]) {
        var authors: [UInt32: String] = [:]
        for node in nodes {
            for program in node.host.programs.values where program.isAlive {
                let author = Self.author(in: program.launch.spec.program?.environment ?? [], as: "BY")
                note(node.host.shown[program.launch.task]?["key"], by: author)
                note(node.host.shown[program.launch.task]?[Self.tokenFile], by: author)
                for joined in program.launch.networks { authors[joined.address] = author }
            }
        }
        for node in nodes {
            guard let plan = node.networks?.plan else { continue }
            for program in node.host.programs.values where program.isAlive && program.launch.name.hasPrefix("bank_app")
            {
                let client = plan.names.clients.first { $0.address == program.launch.networks.first?.address }
                for name in Self.neighboursNames {
                    let found = client?.zones.lazy.compactMap { plan.names.zones[$0].records[name] }.first ?? []
                    for address in found.flatMap({ plan.virtuals[IPv4Address($0)]?.map(\.rawValue) ?? [$0] }) {
                        note(node.host.shown[program.launch.task]?["key"], by: authors[address])
                    }
                }
            }
        }
    }

    private func note(_ value: [UInt8]?, by author: String?) {
        if let value, let author { takers[String(decoding: value, as: UTF8.self), default: []].insert(author) }
    }

    private static func author(in environment: [String], as variable: String) -> String? {
        environment.first { $0.hasPrefix("\(variable)=") }.map { String($0.dropFirst(variable.count + 1)) }
    }
}
