import DomainNames
import Model
import SharedRules
import Store
import Wire

// The checks of names that only apply needs: the DNS names that are reserved for services, and the names of stacks.

extension Names {
    /// Refuses a name of the services' domain that a request adds to a service or to its certificate, unless it is the
    /// service's own. No role or allowance lifts this: clients rely on such a name to mean one service.
    static func checkUnreserved(_ names: [String], beside old: [String], of service: String, _ at: ApplyContext)
        throws(Failure)
    {
        guard !at.earlier.allowsAnyNetworkName,
            let name = names.first(where: { ServiceDomain.withholds($0, from: service) && !old.contains($0) })
        else { return }
        throw Failure(
            .invalid, "service \(service) can't have the name \(name.quoted)",
            why: "each service has one name below \(ServiceDomain.suffix), and all others there are reserved",
            try: "use \(ServiceDomain.name(of: service)), which it has already, or a name in another domain")
    }

    static func checkStack(_ name: String) throws(Failure) {
        guard !isHost(name) else { return }
        throw Failure(
            .invalid, "\(name.prefix(bytes: 100).quoted) is not the name of a stack",
            why: "a name has up to 64 letters, digits, dots, hyphens and underscores")
    }
}
