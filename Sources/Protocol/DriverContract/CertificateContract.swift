import DomainNames

/// The names and formats that the leader, the store and the shipped certificate drivers share.
package enum CertificateContract {
    /// The name of the authority's secret, and of the driver that makes its versions.
    package static let authority = DriverTraits.AuthorityRole.root.rawValue
    /// The secret with an intermediate that an administrator has given; the authority's only seed.
    package static let imported = "conclave-authority-import"
    /// The driver that has the authority sign a service's certificate.
    package static let certificate = DriverTraits.AuthorityRole.issuer.rawValue
    package static let acme = "acme"

    /// In `$CONCLAVE_VALID`, from which nothing is collected: the signing key, and then its chain up to the root.
    package static let issuerFile = "authority"
    /// The variables that only the leader sets.
    package static let bundle = "CONCLAVE_BUNDLE"
    package static let identity = "CONCLAVE_SPIFFE_ID"
    /// For the authority's own run: names in use, as OpenSSL writes them, which an intermediate must allow.
    package static let namesInUse = "CONCLAVE_NAMES_IN_USE"

    /// The names of an option, which commas or spaces separate.
    package static func names(in list: String) -> [String] {
        list.split { $0 == "," || $0 == " " }.map { $0.lowercased() }
    }

    /// The names of a service's certificate, as OpenSSL writes them.
    package static func alternativeNames(service: String, names list: String, identity: String) -> [String] {
        var all = ["DNS:\(service.lowercased())", "DNS:\(ServiceDomain.name(of: service))"]
        for name in names(in: list) where !all.contains("DNS:\(name)") && !ServiceDomain.contains(name) {
            all.append((isHostName(name) ? "DNS:" : "IP:") + name)
        }
        return all + ["URI:\(identity)"]
    }

    /// Whether a name is a host's, perhaps with `*.` before it. Services' names have underscores.
    package static func isHostName(_ name: String) -> Bool {
        let labels = name.utf8.dropFirst(name.hasPrefix("*.") ? 2 : 0).split(
            separator: 0x2e, omittingEmptySubsequences: false)
        let isDigit = { (byte: UInt8) in (0x30...0x39).contains(byte) }
        return name.utf8.count <= 253 && labels.last?.allSatisfy(isDigit) == false
            && labels.allSatisfy { label in
                (1...63).contains(label.count) && label.first != 0x2d && label.last != 0x2d
                    && label.allSatisfy { isDigit($0) || (0x61...0x7a).contains($0 | 0x20) || $0 == 0x2d || $0 == 0x5f }
            }
    }
}
