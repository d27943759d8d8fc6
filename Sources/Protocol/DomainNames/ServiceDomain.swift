/// The domain in which every service has one name, and nothing else has any.
///
/// Java refuses a host name with an underscore, such as `shop_api`. No public domain ends in `.internal`, which ICANN has
/// reserved for private use. Certificates and users' settings hold these names, so the mapping never changes.
package enum ServiceDomain {
    package static let suffix = "conclave.internal"
    /// The label before the suffix in a name whose other labels are padded.
    private static let paddingMark = "x--x"

    /// The parts between a service's underscores, from the last to the first: `shop_api` is `api.shop.conclave.internal`.
    ///
    /// If a part is empty or has a hyphen at an end, and so is no label, every part is padded with an `x` on both sides.
    /// Either form can be read back, and services' names are unique in a cluster, so no two services get the same name. A
    /// service's name has at most 63 bytes, which keeps each label within 63 and the whole within 253.
    package static func name(of service: String) -> String {
        let parts = service.lowercased().split(separator: "_", omittingEmptySubsequences: false).map(String.init)
        let isPlain =
            parts.first != paddingMark && parts.allSatisfy { !$0.isEmpty && $0.first != "-" && $0.last != "-" }
        let labels = isPlain ? parts : [paddingMark] + parts.map { "x\($0)x" }
        return ([suffix] + labels).reversed().joined(separator: ".")
    }

    /// Whether a name is the domain's own or lies below it, in any case and with or without a final dot.
    package static func contains(_ name: String) -> Bool {
        let bytes = name.utf8.dropLast(name.utf8.last == UInt8(ascii: ".") ? 1 : 0)
        let length = suffix.utf8.count
        return bytes.suffix(length).elementsEqual(suffix.utf8) { ($0 &- 65 < 26 ? $0 | 0x20 : $0) == $1 }
            && bytes.dropLast(length).last ?? UInt8(ascii: ".") == UInt8(ascii: ".")
    }

    /// Whether a name is kept from a service, as an alias, a host name or in its certificate.
    package static func withholds(_ name: String, from service: String) -> Bool {
        contains(name) && name.lowercased() != self.name(of: service)
    }
}
