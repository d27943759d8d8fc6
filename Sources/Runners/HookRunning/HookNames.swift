import Bytes
import HostAccess

/// The files that the helper shows a hook in place of the host's, so that a name means the service that it is bound to.
enum HookNames {
    /// In the run's folder.
    static let folder = "names/"

    /// - Parameter hosts: a name without addresses must not be looked up anywhere.
    static func files(for hosts: [(name: String, addresses: [String])]) -> [(path: String, content: SecretBox)] {
        guard !hosts.isEmpty else { return [] }
        let sources = hosts.contains { $0.addresses.isEmpty } ? "files" : "files dns"
        // Another source, such as systemd's, might answer before the file.
        let others = (SmallFile.text("/etc/nsswitch.conf") ?? "").split(separator: "\n").filter {
            !$0.drop(while: \.isWhitespace).hasPrefix("hosts:")
        }
        let texts = [
            ("hosts", hostsText(hosts, beside: SmallFile.text("/etc/hosts") ?? "")),
            ("nsswitch.conf", (others + ["hosts: \(sources)\n"]).joined(separator: "\n")),
        ]
        return texts.map { (folder + $0, SecretBox(text: $1)) }
    }

    /// The services' lines, and the host's without those names.
    static func hostsText(_ hosts: [(name: String, addresses: [String])], beside own: String) -> String {
        let bound = hosts.flatMap { host in host.addresses.map { "\($0) \(host.name)" } }
        let rest = own.split(separator: "\n").compactMap { line -> String? in
            let words = line.prefix { $0 != "#" }.split(whereSeparator: \.isWhitespace)
            let kept = words.filter { word in !hosts.contains { $0.name == word.lowercased() } }
            return kept.count > 1 ? kept.joined(separator: " ") : nil
        }
        return (bound + rest).joined(separator: "\n") + "\n"
    }
}
