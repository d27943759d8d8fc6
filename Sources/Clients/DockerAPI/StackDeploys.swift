import Model

/// Follows the clients that run `docker stack deploy`, which never tells the server that a secret is external.
///
/// That command lists its stack's networks, then looks up each secret whose value it has, and then puts the services. So
/// a secret of the stack that a service names, and that was not looked up, is external.
package struct StackDeploys {
    package struct Deploy {
        let stack: String
        let begun: Timestamp
        /// The names of the secrets whose values the client has.
        var secrets: Set<String> = []
    }

    private var byClient: [Int32: Deploy] = [:]

    package init() {}

    /// Notes a request of the process `client`; returns the deploy that it is a part of.
    package mutating func follow(_ request: APIRequest, of client: Int32) -> Deploy? {
        byClient = byClient.filter { request.time.rawValue &- $0.value.begun.rawValue <= StoreLimits.stagedNanoseconds }
        if request.isReading, request.parts == ["networks"], let stack = Self.stack(listedBy: request) {
            if byClient.count >= Self.clients, let oldest = byClient.min(by: { $0.value.begun < $1.value.begun }) {
                byClient[oldest.key] = nil
            }
            byClient[client] = Deploy(stack: stack, begun: request.time)
        } else if request.isReading, request.parts.count == 2, request.parts[0] == "secrets",
            byClient[client]?.secrets.count ?? .max < StoreLimits.pieces
        {
            byClient[client]?.secrets.insert(request.parts[1].prefix(bytes: StoreLimits.nameBytes))
        }
        return byClient[client]
    }

    private static let clients = 64

    private static func stack(listedBy request: APIRequest) -> String? {
        let prefix = "\(StackLabel.dockerNamespace)="
        let labels = (try? APIFilters(request.text("filters"), known: nil))?["label"] ?? []
        return labels.first { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count)) }
    }
}
