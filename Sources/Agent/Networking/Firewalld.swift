import Meanings
import Model
import Text

/// Puts our links into a zone of firewalld that accepts everything, as Docker does; our own table still decides.
///
/// Only firewalld's runtime state is changed. It reads a new zone only when it is reloaded, which would drop an operator's
/// own runtime rules. So the package brings the zone `conclave`, and until firewalld knows that, `trusted` serves.
package struct Firewalld: Sendable {
    /// The links and patterns that are in any zone.
    private let zoned: Set<String>

    private static let subject = "the zone in firewalld"

    /// It fails at once if firewalld does not run, where `firewall-cmd` would start Python first.
    package static let query = call("getActiveZones")

    /// Reads the output of `query`; `nil`: it has no list of zones.
    package init?(listing: String) {
        guard let zones = (try? JSON.read(listing))?["data"]?.array?.first?.object else { return nil }
        zoned = Set(zones.values.flatMap { $0["interfaces"]?.array ?? [] }.compactMap(\.string))
    }

    /// Leaves a pattern alone that the operator has put into a zone.
    func actions(_ record: inout HostRecord) -> [HostAction] {
        let missing = HostNames.linkPrefixes.map { $0 + "+" }.filter { !zoned.contains($0) }
        record.zoned.formUnion(missing)
        return missing.map {
            .runOr(
                first: Self.call("addInterface", "ss", "conclave", $0),
                [Self.call("addInterface", "ss", "trusted", $0)],
                subject: Self.subject)
        }
    }

    func removal(_ record: HostRecord) -> [HostAction] {
        record.zoned.intersection(zoned).sorted().map {
            .run(Self.call("removeInterface", "ss", "", $0), subject: Self.subject)
        }
    }

    private static func call(_ words: String...) -> HostCommand {
        let name = "org.fedoraproject.FirewallD1"
        let options = ["--system", "--auto-start=no", "--timeout=10", "--json=short"]
        return HostCommand(
            ["busctl"] + options + ["call", name, "/org/fedoraproject/FirewallD1", "\(name).zone"] + words)
    }
}
