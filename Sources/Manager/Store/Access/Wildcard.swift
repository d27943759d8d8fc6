import Model

/// One name, or all names that begin with a text.
package struct Wildcard: Equatable {
    let start: String
    let isExact: Bool

    /// - Parameter text: a name, or the start of names and `*`.
    init(_ text: String) {
        isExact = !text.hasSuffix("*")
        start = isExact ? text : String(text.dropLast())
    }

    /// The volumes that a mount may name; `nil`: none. What follows a placeholder is taken to be anything, since a template
    /// may give another name on each node.
    init?(_ mount: Mount, of service: String) {
        guard mount.type == .volume, !mount.source.isEmpty else { return nil }
        var (known, rest) = ([UInt8](), Array(mount.source.utf8)[...])
        while let first = rest.first {
            // White space is not part of a name, and the placeholder after it may trim it.
            if Names.isAlphanumeric(first) || "-_.".utf8.contains(first) {
                known.append(rest.removeFirst())
            } else if let name = Self.serviceName.first(where: { rest.starts(with: $0.utf8) }) {
                known += service.utf8
                rest = rest.dropFirst(name.utf8.count)
            } else {
                break
            }
        }
        (start, isExact) = (String(decoding: known, as: UTF8.self), rest.isEmpty)
    }

    private static let serviceName = ["{{.Service.Name}}", "{{ .Service.Name }}"]

    var text: String { isExact ? start : start + "*" }

    func includes(_ other: Wildcard) -> Bool { isExact ? self == other : other.start.begins(with: start) }
    func includes(_ name: String) -> Bool { isExact ? name == start : name.begins(with: start) }
}

extension String {
    /// By bytes, so that no accent after the prefix changes the answer.
    func begins(with prefix: String) -> Bool { utf8.starts(with: prefix.utf8) }
}

extension ReplicatedStore {
    /// The stacks whose services name, or have last used, one of these volumes; the empty name for services in no stack.
    package func stacks(using volume: Wildcard) -> Set<String> {
        let named = indexes.services.stacks.byVolume
        var stacks: Set<String> = []
        named.scan(from: CompositeKey(volume.start, .none)) { key, stack in
            guard volume.includes(key.first) else { return false }
            stacks.insert(stack)
            return true
        }
        // A pattern that is shorter than a stack's prefix says too little to count against that stack.
        let units = Array(volume.start.utf8.prefix(StoreLimits.componentBytes))
        for end in units.indices.drop(while: { units[$0] != UInt8(ascii: "_") }) {
            let wider = String(decoding: units[...end], as: UTF8.self) + "*"
            named.scan(from: CompositeKey(wider, .none)) { key, stack in
                if key.first == wider { stacks.insert(stack) }
                return key.first == wider
            }
        }
        volumeHomes.scan(from: CompositeKey(volume.start, "")) { key, home in
            guard volume.includes(key.first) else { return false }
            if !home.service.isEmpty { stacks.insert(home.stack) }
            return true
        }
        return stacks
    }

    /// Whether a node has one of these volumes with a driver or options: it may be a bind mount, or a grant.
    func leadsElsewhere(_ volume: Wildcard) -> Bool {
        let remote = indexes.nodes.remoteVolumes
        return volume.isExact ? remote[volume.start] != nil : remote.keys.contains(where: volume.includes)
    }
}
