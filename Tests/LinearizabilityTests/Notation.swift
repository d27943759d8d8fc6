import Linearizability

extension History {
    /// A history of one secret as a line: `a:create a=1@5 b:read b=1@5`.
    ///
    /// `a:…` is a request of client `a`: `create`, `update`, `update@5` (expects revision 5), `remove`, `read`. `a=…`
    /// is its answer: `1@5` (version 1 at revision 5), `gone@9`, `absent`, `refused`, `lost`.
    init(_ line: String) {
        self.init()
        var asked: [Character: Ticket] = [:]
        for word in line.split(separator: " ") {
            let (client, rest) = (word.first!, word.dropFirst(2))
            let parts = rest.split(separator: "@")
            let number = parts.count > 1 ? UInt64(parts[1])! : 0
            if word.dropFirst().first == ":" {
                let request: Request =
                    switch parts[0] {
                    case "create": .create
                    case "update": .update(expected: number)
                    case "remove": .remove
                    case "read": .read
                    default: preconditionFailure("\(word) is not a request")
                    }
                asked[client] = recordRequest("s", client: Int(client.asciiValue!), request)
            } else {
                let answer: Answer =
                    switch parts[0] {
                    case "gone": .removed(revision: number)
                    case "absent": .absent
                    case "refused": .conflict
                    case "lost": .unknown
                    default: .present(version: UInt64(parts[0])!, revision: number)
                    }
                recordAnswer(asked.removeValue(forKey: client)!, answer)
            }
        }
    }
}
