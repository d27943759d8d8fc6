import Wire

extension StringMap {
    /// The options of a driver or a hook that name servers.
    private static let hostKeys = ["host", "address", "try-hosts", "try_hosts"]

    /// The servers that the options name, as they were written.
    package var hostValues: [String] {
        // Only a driver that logs in with an identity token sends that to a second server.
        let tokenKeys = self["identity-audience"] == nil ? [] : ["sts-address", "sts_address"]
        return (Self.hostKeys + tokenKeys).compactMap { self[$0] }
    }

    /// The host names in a driver's options, in small letters; those with a dot or a colon can't be services.
    package var hostNames: [String] {
        let items = hostValues.flatMap { $0.split(separator: ",") }
        let names = items.map { item -> String in
            let rest = item.drop { $0 == " " }.split(separator: "://", maxSplits: 1).last ?? ""
            return rest.prefix { !"/: ".contains($0) }.lowercased()
        }
        return Set(names).filter { name in
            !name.isEmpty && name != "localhost" && !name.allSatisfy(\.isNumber)
                && name.utf8.allSatisfy { (0x61...0x7a).contains($0) || "0123456789-_".utf8.contains($0) }
        }.sorted()
    }
}

extension Secret {
    /// The options of the secret's driver, or of its hooks.
    package var programOptions: StringMap { spec?.driver?.options ?? rotationSpec.hookOptions }

    /// The services that a program with these options connects to.
    package func boundServices(in options: StringMap) -> [BoundService] {
        guard !boundServices.isEmpty else { return [] }
        let names = options.hostNames
        return boundServices.filter { names.contains($0.host) }
    }
}
