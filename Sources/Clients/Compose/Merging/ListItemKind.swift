import Meanings
import Model

/// The items of a list that has each identity once, such as one mount at each target.
enum ListItemKind {
    case mount, tmpfs, device, secret, config, variableFile

    /// The items, with the last of each identity at the position of the first.
    func unique(_ items: [YAMLNode]) -> [YAMLNode] {
        var result: [YAMLNode] = []
        var indexes: [String: Int] = [:]
        for item in items {
            let identity = identity(of: item)
            if let index = identity.flatMap({ indexes[$0] }) {
                result[index] = item
                continue
            }
            if let identity { indexes[identity] = result.count }
            result.append(item)
        }
        return result
    }

    /// `nil`: the item is malformed, or has variables that are not substituted, and so replaces no other.
    func identity(of item: YAMLNode) -> String? {
        guard item.text?.contains("${") != true else { return nil }
        switch self {
        case .mount:
            let parts = item.text?.split(separator: ":", omittingEmptySubsequences: false).prefix(2)
            return (parts?.last.map(String.init) ?? item["target"]?.text).map(PlaceName.normalised)
        case .tmpfs: return item.text.map { PlaceName.normalised(path: String($0.prefix { $0 != ":" })) }
        case .device:
            let short = item.text.map(Device.init(text:))
            return Self.firstGiven(short?.target, short?.source, item["target"]?.text, item["source"]?.text)
        case .secret: return Self.target(of: item, below: "/run/secrets")
        case .config: return Self.target(of: item, below: "")
        case .variableFile: return item.text ?? item["path"]?.text
        }
    }

    /// Whether the item lacks a key that Compose requires. It then changes the earlier item instead of replacing it.
    func isPartial(_ item: YAMLNode) -> Bool {
        guard !item.isScalar else { return false }
        switch self {
        case .mount:
            let isBindWithoutSource = item["type"]?.text == "bind" && item["source"] == nil
            return item["type"] == nil || isBindWithoutSource
        case .device, .secret, .config: return item["source"] == nil
        case .tmpfs, .variableFile: return false
        }
    }

    /// The path of a secret or config in a container, or else its variable.
    private static func target(of item: YAMLNode, below folder: String) -> String? {
        let given = firstGiven(item["target"]?.text)
        if given == nil, let variable = item["x-env"]?.text { return "$" + variable }
        let source = item.text ?? item["source"]?.text
        guard let name = given ?? source.map({ (try? VersionReference($0))?.name ?? $0 }) else { return nil }
        return PlaceName.normalised(path: name.hasPrefix("/") ? name : "\(folder)/\(name)")
    }

    private static func firstGiven(_ texts: String?...) -> String? { texts.compactMap(\.self).first { !$0.isEmpty } }
}
