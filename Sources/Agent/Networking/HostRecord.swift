import Model

/// The facts about its host that a node must remember, since they can't be read from the host. It is kept in memory,
/// like what it describes.
package struct HostRecord: Equatable, Sendable {
    /// The host's links on which we have switched forwarding on.
    var opened: Set<String> = []
    /// Whether Podman has switched forwarding on for the whole host since then.
    var isOpenedByPodman = false
    /// The patterns of links that we have put into a zone of firewalld.
    var zoned: Set<String> = []
    /// The node's address on its links.
    var address: IPv4Address?
    /// The processes of Docker, or the word `podman`, whose firewall rules were last seen.
    package var rulesOwners: Set<String> = []

    package init() {}

    /// Skips what it does not know.
    package init(_ text: String) {
        for words in text.split(separator: "\n").map({ $0.split(separator: " ") }) where words.count == 2 {
            let value = String(words[1])
            switch words[0] {
            case "opened": opened.insert(value)
            case "forwarder": isOpenedByPodman = true
            case "zoned": zoned.insert(value)
            case "address": address = IPv4Address(value)
            case "rules": rulesOwners.insert(value)
            default: break
            }
        }
    }

    package var text: String {
        var lines = opened.map { "opened \($0)" } + zoned.map { "zoned \($0)" }
        lines += rulesOwners.map { "rules \($0)" }
        if isOpenedByPodman { lines.append("forwarder podman") }
        if let address { lines.append("address \(address)") }
        return lines.sorted().map { $0 + "\n" }.joined()
    }
}
