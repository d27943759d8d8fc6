import Model
import Text

/// The arguments of `/overview.json`. A number that makes no sense counts as absent.
struct PageQuery {
    /// `nil`: the whole cluster.
    let subject: Subject?
    /// The title of the only table to show; empty: all.
    let table: String
    /// The words of the filter, in lowercase.
    let words: [String]
    let skip: Int
    let rows: Int

    private static let maxRows = 200
    /// Each word is searched for in every row.
    private static let maxWords = 16

    init(_ argument: (String) -> String? = { _ in nil }) {
        subject = argument("kind").map { Subject(kind: $0, name: argument("name") ?? "") }
        table = argument("table") ?? ""
        words = (argument("filter") ?? "").split(whereSeparator: \.isWhitespace).prefix(Self.maxWords).map {
            $0.lowercased()
        }
        skip = max(0, Int(argument("skip") ?? "") ?? 0)
        rows = Int(argument("rows") ?? "").flatMap { (1...Self.maxRows).contains($0) ? $0 : nil } ?? Self.maxRows
    }
}

/// An object that has a view of its own.
struct Subject: Equatable {
    /// `stack`, `service`, `grant`, `secret` or `config`.
    var kind: String
    var name: String

    var json: JSON { ["kind": .string(kind), "name": .string(name)] }
}

extension Subject {
    init(service name: String) {
        let workload = Workload(storedName: name)
        self.init(kind: workload.noun, name: workload.name)
    }
    init(_ object: any Versioned) { self.init(kind: object.source.kind, name: object.name) }
}
