import Bytes
import Model

extension IPAddress {
    /// Without leading zeros, and without `::`.
    package var text: String {
        guard bytes.count == 16 else { return bytes.map { String($0) }.joined(separator: ".") }
        let groups = stride(from: 0, to: 16, by: 2).map { (offset: Int) -> Int in
            Int(bytes[offset]) << 8 | Int(bytes[offset + 1])
        }
        return groups.map { String($0, radix: 16) }.joined(separator: ":")
    }
}

extension IPv4Address {
    /// An address without the leading zeros that a spec may have: Docker 29 refuses them, and the C library reads them
    /// as octal. Any other text stays as it is.
    package static func normalised(_ text: some StringProtocol) -> String {
        DottedQuad.address(of: text.utf8, digits: .max).map(DottedQuad.text) ?? String(text)
    }
}

extension Subnet {
    /// The same on every node; it also answers for names.
    package var gateway: IPv4Address { IPv4Address(base.rawValue &+ 1) }
}

extension DNSConfig {
    /// The servers as they are written for any other program.
    package var normalisedServers: [String] { servers.map { IPv4Address.normalised($0) } }
}
