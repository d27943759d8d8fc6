import Model
import Text
import Wire

/// The networks that `--filter` selects: the manager applies the keys that it knows, and the client the others.
struct NetworkSelection {
    private(set) var request = ListObjects()
    private var tests: [(ShownNetwork) -> Bool] = []

    func includes(_ shown: ShownNetwork) -> Bool { tests.allSatisfy { $0(shown) } }

    /// The filters of `network ls`.
    init(listing filters: [Filter]) throws(Failure) {
        for filter in filters {
            switch filter.key {
            case "driver", "id", "label", "name", "scope": request.filters.append(filter)
            case "dangling":
                let wanted = try Self.truths(filter, yes: ["true", "1"], no: ["false", "0"])
                tests.append { wanted.contains($0.isUnused) }
            case "type":
                let wanted = try Self.truths(filter, yes: ["builtin"], no: ["custom"])
                tests.append { wanted.contains($0.isBuiltIn) }
            default: throw Self.unknown(filter, "dangling, driver, id, label, name, scope, type")
            }
        }
    }

    /// The filters of `network prune`, which selects only unused networks.
    ///
    /// - Parameter moment: reads a time or an age.
    init(pruning filters: [Filter], moment: (String) throws(Failure) -> Timestamp) throws(Failure) {
        tests = [{ $0.isUnused }]
        for filter in filters {
            switch filter.key {
            case "label": request.filters.append(filter)
            case "label!": tests.append { shown in !filter.values.contains(where: shown.hasLabel) }
            case "until":
                for text in filter.values {
                    let end = try moment(text)
                    tests.append { ($0.network?.meta?.created ?? .zero) < end }
                }
            default: throw Self.unknown(filter, "label, label!, until")
            }
        }
    }

    private static func truths(_ filter: Filter, yes: [String], no: [String]) throws(Failure) -> [Bool] {
        for value in filter.values where !(yes + no).contains(value) {
            throw Failure(
                .invalid, "invalid filter '\(filter.key)=\(value.printable)'", try: "use one of: \(yes[0]), \(no[0])")
        }
        return filter.values.map(yes.contains)
    }

    private static func unknown(_ filter: Filter, _ known: String) -> Failure {
        Failure(.invalid, "invalid filter '\(filter.key.printable)'", try: "use one of: \(known)")
    }
}

extension ShownNetwork {
    fileprivate var isBuiltIn: Bool { network?.name == Network.ingressName }
    fileprivate var isUnused: Bool { !isBuiltIn && services.isEmpty && tasks == 0 }

    /// `key` matches any value, `key=value` only that value.
    fileprivate func hasLabel(_ text: String) -> Bool {
        let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        guard let value = network?.spec?.labels[String(parts[0])] else { return false }
        return parts.count == 1 || value == parts[1]
    }
}
