import Wire

/// One condition on the node that a task runs on, such as `node.labels.zone==a`. Compared without regard to case.
package struct Constraint: Equatable, Sendable {
    package enum Key: Equatable, Sendable {
        case id, hostname, role, os, architecture
        /// The node's address, or a network that it is in.
        case address(AddressRange)
        case label(String)
        case engineLabel(String)
        /// Matches no node, as in Swarm.
        case unknown
    }

    package var key: Key
    package var isEqual: Bool
    package var value: String

    /// - Throws: `invalid` with Swarm's messages.
    package init(_ text: String) throws(Failure) {
        let units = Array(text.utf8)
        var found: Int?
        for index in units.indices.dropLast() where units[index + 1] == UInt8(ascii: "=") {
            guard units[index] == UInt8(ascii: "=") || units[index] == UInt8(ascii: "!") else { continue }
            found = index
            break
        }
        guard let found else {
            throw Failure(
                .invalid, "constraint expected one operator from ==, !=",
                try: "write it as KEY==VALUE, such as node.role==manager")
        }
        let key = Self.trimmed(units[..<found])
        let value = Self.trimmed(units[(found + 2)...])
        let keyUnits = Array(key.utf8)
        guard keyUnits.count > 1, let first = keyUnits.first, first == 0x5f || first.isAlphanumeric,
            !(0x30...0x39).contains(first),
            keyUnits.allSatisfy({ $0.isAlphanumeric || "-_.".utf8.contains($0) })
        else { throw Failure(.invalid, "key '\(key)' is invalid") }
        guard !value.isEmpty,
            value.utf8.allSatisfy({ $0.isAlphanumeric || ":-_ .*()?+[]\\^$|/".utf8.contains($0) })
        else { throw Failure(.invalid, "value '\(value)' is invalid") }
        isEqual = units[found] == UInt8(ascii: "=")
        self.value = value.folded
        switch key.folded {
        case "node.id": self.key = .id
        case "node.hostname": self.key = .hostname
        case "node.role": self.key = .role
        // A value that is not an address matches no node.
        case "node.ip": self.key = AddressRange(value).map { .address($0) } ?? .unknown
        case "node.platform.os": self.key = .os
        case "node.platform.arch": self.key = .architecture
        case let folded where folded.hasPrefix("node.labels."): self.key = .label(String(key.dropFirst(12)))
        case let folded where folded.hasPrefix("engine.labels."): self.key = .engineLabel(String(key.dropFirst(14)))
        default: self.key = .unknown
        }
    }

    private static func trimmed(_ units: ArraySlice<UInt8>) -> String {
        var units = units
        while units.first == 0x20 { units.removeFirst() }
        while units.last == 0x20 { units.removeLast() }
        return String(decoding: units, as: UTF8.self)
    }

    /// What a node has for the key; empty: nothing.
    package func actualValue(on node: Node) -> String {
        switch key {
        case .id: node.id.description
        case .hostname: node.name
        case .role: node.role == .manager ? "manager" : "worker"
        case .os: node.facts.os
        case .architecture: node.facts.architecture
        case .label(let name): node.spec?.labels[name] ?? ""
        case .engineLabel(let name): node.facts.attributes[name] ?? ""
        case .address: node.status?.address ?? ""
        case .unknown: ""
        }
    }

    package func matches(_ node: Node) -> Bool {
        let actual = actualValue(on: node)
        switch key {
        case .address(let range):
            guard let address = IPAddress(endpoint: actual) else { return !isEqual }
            return range.contains(address) == isEqual
        case .unknown: return false
        default: return (actual.folded == value) == isEqual
        }
    }
}

extension TaskSpec {
    package var constraints: [Constraint] { (placement?.constraints ?? []).compactMap { try? Constraint($0) } }

    package func allows(_ node: Node) -> Bool { constraints.allSatisfy { $0.matches(node) } }
}
